// Makes one gesture one action, on every page and however fast the venue responds.

/** The second click of a double click, and a key that is held down, activate no button. */
export function ignoreRepeats() {
  const ignore = (event) => {
    event.preventDefault();
    event.stopPropagation();
  };
  const onClick = (event) => {
    if (event.detail > 1 && event.target.closest("button:not([data-repeats])")) ignore(event);
  };
  const onKey = (event) => {
    const isActivation = event.key === "Enter" || (event.key === " " && event.target.matches("button"));
    if (event.repeat && isActivation) ignore(event);
  };
  addEventListener("click", onClick, true);
  addEventListener("keydown", onKey, true);
}

/**
 * Report the gestures of the mouse and of fingers on an element, in its own pixels.
 * `onPoint` receives a position or null, `onDrag` a horizontal distance, and `onZoom` a factor and
 * the horizontal position that should stay in place.
 */
export function followPointers(element, {onPoint, onDrag, onZoom}) {
  const pressed = new Map(); // Each pressed pointer has its position here.
  const positionOf = ({clientX, clientY}) => {
    const {left, top} = element.getBoundingClientRect();
    return {x: clientX - left, y: clientY - top};
  };
  element.onpointerdown = (event) => {
    if (event.button) return;
    element.setPointerCapture(event.pointerId);
    pressed.set(event.pointerId, positionOf(event));
    onPoint(pressed.size > 1 ? null : positionOf(event));
  };
  element.onpointermove = (event) => {
    const from = pressed.get(event.pointerId), to = positionOf(event);
    const other = [...pressed.values()].find((position) => position !== from);
    if (from) {
      pressed.set(event.pointerId, to);
      const distance = ({x, y}) => Math.max(10, Math.hypot(x - other.x, y - other.y));
      if (other) onZoom(distance(to) / distance(from), (to.x + other.x) / 2);
      else onDrag(to.x - from.x);
    }
    onPoint(other ? null : to);
  };
  element.onpointerup = ({pointerId}) => pressed.delete(pointerId);
  element.onpointercancel = ({pointerId}) => {
    pressed.delete(pointerId);
    onPoint(null);
  };
  element.onpointerleave = ({pointerType}) => pointerType === "touch" || onPoint(null); // A tap keeps its point.
  element.addEventListener("wheel", (event) => {
    event.preventDefault();
    const {deltaX, deltaY} = event;
    if (Math.abs(deltaX) > Math.abs(deltaY)) onDrag(-deltaX);
    else if (deltaY) onZoom(deltaY < 0 ? 1.15 : 0.87, positionOf(event).x);
    onPoint(positionOf(event));
  }, {passive: false});
}
