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
