// The part of the URL after #, such as #keys?prefix=/shop/&rev=7. It says all that the page shows.

/**
 * The parameters in one order, without those that say nothing.
 * @param {Params} parameters
 */
export function query(parameters) {
  const said = Object.entries(parameters).filter(
    ([name, value]) => value !== undefined && value !== "" && !(name === "source" && String(value) === "0"),
  );
  const search = new URLSearchParams(said.map(([name, value]) => [name, String(value)]));
  search.sort();
  return search.toString().replaceAll("%2F", "/");
}

/**
 * @param {string} view
 * @param {Params} parameters
 */
export function link(view, parameters = {}) {
  const search = query(parameters);
  return search ? `#${view}?${search}` : `#${view}`;
}

export function here() {
  const [view, ...rest] = location.hash.slice(1).split("?");
  return { view, parameters: Object.fromEntries(new URLSearchParams(rest.join("?"))) };
}

/**
 * Changes parameters of the present address, without a new step for the browser's Back.
 * @param {Params} changes
 */
export function amend(changes) {
  const { view, parameters } = here();
  location.replace(link(view, { ...parameters, ...changes }));
}
