// A plot of lines over the time of the readings.
import { h, styled } from "./dom.js";
import { rounded } from "./format.js";

const plotHeight = 132;
const plotMargin = { top: 10, right: 8, bottom: 20, left: 44 };

/**
 * @param {string} title
 * @param {Reading[]} readings
 * @param {Series[]} lines
 * @param {number} width
 */
export function plot(title, readings, lines, width) {
  const now = readings[readings.length - 1].time;
  const ago = (/** @type {Reading} */ reading) => (reading.time - now) / 1000;
  // The first reading after a pause says nothing about any one moment. Leaving it out also interrupts the line.
  const measured = (/** @type {Series} */ line, /** @type {Reading} */ reading) =>
    reading.afterPause ? undefined : line.value(reading, readings[readings.indexOf(reading) - 1]);
  const highest = d3.max(lines, (line) => d3.max(readings, (reading) => measured(line, reading))) || 1;
  const oldest = Math.max(Math.min(ago(readings[0]), -30), -300);
  const recent = readings.filter((reading) => ago(reading) >= oldest);
  const x = d3
    .scaleLinear()
    .domain([oldest, 0])
    .range([plotMargin.left, width - plotMargin.right]);
  const y = d3
    .scaleLinear()
    .domain([0, highest])
    .range([plotHeight - plotMargin.bottom, plotMargin.top])
    .nice(3);

  const svg = d3
    .create("svg")
    .attr("viewBox", `0 0 ${width} ${plotHeight}`)
    .attr("role", "img")
    .attr("aria-label", title);
  const times = d3
    .axisBottom(x)
    .ticks(3)
    .tickSize(0)
    .tickPadding(7)
    .tickFormat((at) => (at ? `${-at} s ago` : "now"));
  const values = d3
    .axisLeft(y)
    .ticks(3)
    .tickSize(plotMargin.left + plotMargin.right - width)
    .tickFormat((at) => rounded(+at));
  svg
    .append("g")
    .attr("class", "times")
    .attr("transform", `translate(0,${y(0)})`)
    .call(times);
  svg.append("g").attr("transform", `translate(${plotMargin.left},0)`).call(values);

  for (const line of lines) {
    /** @type {[number, number][]} */
    const points = recent.map((reading) => [ago(reading), measured(line, reading) ?? NaN]);
    const path = d3
      .line()
      .defined(([, value]) => !Number.isNaN(value))
      .x(([time]) => x(time) ?? 0)
      .y(([, value]) => y(value) ?? 0)
      .curve(d3.curveMonotoneX);
    svg
      .append("path")
      .attr("class", "line")
      .attr("d", path(points) ?? "")
      .style("stroke", line.colour);
  }

  const legend = lines.map((line) => {
    const last = measured(line, readings[readings.length - 1]);
    const figure = h("b", {}, last === undefined ? "–" : rounded(last));
    return h("span", {}, styled(h("i.swatch"), { background: line.colour }), `${line.name} `, figure);
  });
  return h("figure.card.plot", {}, h("figcaption", {}, title), svg.node(), h("div.legend", {}, legend));
}
