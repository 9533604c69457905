// Makes elements. A string always becomes text, and the security policy forbids every way to make markup from one.

/**
 * @param {Element} parent
 * @param {Child} child
 */
function append(parent, child) {
  if (Array.isArray(child)) for (const each of child) append(parent, each);
  else if (child) parent.append(child);
}

/**
 * An element with classes, attributes and children: h("a.button", { href }, "Open")
 * @param {string} selector
 * @param {Record<string, string | number | boolean | undefined>} attributes
 * @param {Child[]} children
 */
export function h(selector, attributes = {}, ...children) {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElement(tag);
  element.classList.add(...classes.filter(Boolean));
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== undefined && value !== false) element.setAttribute(name, String(value));
  }
  append(element, children);
  return element;
}

/**
 * @param {HTMLElement} element
 * @param {Record<string, string>} properties
 */
export function styled(element, properties) {
  for (const [name, value] of Object.entries(properties)) element.style.setProperty(name, value);
  return element;
}

/**
 * Replaces the children of an element. If one had the focus, the new one with the same `data-focus` gets it.
 * @param {HTMLElement} element
 * @param {Child[]} children
 */
export function fill(element, ...children) {
  const focused = element.contains(document.activeElement) ? document.activeElement : null;
  element.replaceChildren();
  append(element, children);
  if (!focused || focused === element) return;
  const name = focused.getAttribute("data-focus");
  const candidates = /** @type {HTMLElement[]} */ ([...element.querySelectorAll("[data-focus]")]);
  const heir = candidates.find((each) => each.dataset.focus === name) ?? element.querySelector("[data-row]");
  if (heir instanceof HTMLElement) heir.focus({ preventScroll: true });
}

/**
 * @param {string} label
 * @param {(button: HTMLElement) => void} act
 */
export function button(label, act) {
  const element = h("button", { type: "button", "data-focus": label }, label);
  element.addEventListener("click", () => act(element));
  return element;
}
