// Keeps a key from operating a control on which the focus was merely left behind. That is the case
// after the pointer has used the control, after a button has been pressed, and after a dialog has
// returned the focus. The Tab key makes every control usable again.

const TEXT_FIELDS = "input:not([type=checkbox])";
const REPEATABLE = "[data-repeats], summary, a, dialog button:not([value=yes], #savePassword)";

let leftover = null; // The element that has the focus, if the user has not put it there to use keys.
let isPointerLast = false; // Whether the latest input came from the pointer.
let isAfterDialog = false; // Whether there has been no input on the page since a dialog had the focus.

export function ignoreLeftoverFocus() {
  addEventListener("pointerdown", () => {
    noteInput(true);
    leftover = document.activeElement.matches(TEXT_FIELDS) ? null : document.activeElement;
  }, true);
  addEventListener("focusin", ({target}) => {
    const isInDialog = target.closest("dialog") !== null;
    if ((isAfterDialog && !isInDialog) || (isPointerLast && !target.matches(TEXT_FIELDS))) leftover = target;
    else if (target !== leftover) leftover = null; // A window that is activated repeats this event.
    isAfterDialog = isInDialog;
  }, true);
  addEventListener("click", ({target}) => {
    if (target.closest("button") === document.activeElement) leftover = document.activeElement;
  }, true);
  addEventListener("input", ({target}) => {
    if (target === leftover && target.matches(TEXT_FIELDS)) leftover = null;
  }, true);
  addEventListener("keydown", onKey, true);
}

/** The program has replaced the contents of `form`, so Enter in its focused field must not send them. */
export function leaveFocusBehind(form) {
  if (form.contains(document.activeElement)) leftover = document.activeElement;
}

function noteInput(isPointer) {
  isPointerLast = isPointer;
  isAfterDialog &&= document.querySelector("dialog[open]") !== null;
}

function onKey(event) {
  noteInput(false);
  const {target, key} = event;
  if (target !== leftover || target.matches(REPEATABLE)) leftover = null;
  else if (operates(event)) {
    event.preventDefault();
    if (!event.repeat) target.blur();
  } else if (!event.altKey && (key === "Tab" || (target.matches(TEXT_FIELDS) && /^Arrow(Up|Down)/.test(key)))) {
    leftover = null; // Other keys, such as Alt or Shift, do not show that the user means this field.
  }
}

/** Whether the key would press its control, send its form, or select another value. */
function operates({target, key, ctrlKey, metaKey, altKey}) {
  if (target.matches(TEXT_FIELDS)) return key === "Enter" || key === " ";
  if (key === "Enter" || key === " ") return target.matches("button, input, select");
  if (!target.matches("select, #ladder") || metaKey || altKey) return false;
  return key.length === 1 ? !ctrlKey : /^(Arrow|Page|Home|End)/.test(key);
}
