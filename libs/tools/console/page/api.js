// Asks the server. In a report, the answers are in the page.
import { link, query } from "./address.js";

/** @type {{what: string, parameters: Params, answer: object}[] | null} */
const embedded = JSON.parse(document.getElementById("answers")?.textContent ?? "null");
const embeddedAnswers = new Map(embedded?.map((each) => [link(each.what, each.parameters), each.answer]));

export const isReport = embedded !== null;

/** @param {number} milliseconds */
export function pause(milliseconds) {
  return new Promise((resume) => setTimeout(resume, milliseconds));
}

/**
 * Whether a question can be answered at all.
 * @param {keyof Answers} what
 * @param {Params} parameters
 */
export function canAsk(what, parameters) {
  return !isReport || embeddedAnswers.has(link(what, parameters));
}

/**
 * @param {string} what
 * @param {Params} parameters
 * @returns {Promise<{pending?: string, error?: string}>}
 */
async function askOnce(what, parameters) {
  if (isReport) {
    const absent = { error: "This report does not have this part. Run etcdppctl ui to see it." };
    return embeddedAnswers.get(link(what, parameters)) ?? absent;
  }
  const token = new URLSearchParams(location.search).get("token") ?? "";
  try {
    const response = await fetch(`/api/${what}?${query({ ...parameters, token })}`);
    return response.ok ? await response.json() : { error: await response.text() };
  } catch {
    return { error: "etcdppctl ui does not answer. Start it again, and open the address that it prints." };
  }
}

/**
 * Asks until the server has done its work. It throws the server's error.
 * @template {keyof Answers} What
 * @param {What} what
 * @param {Params} parameters
 * @param {(progress: string) => void} onProgress may throw, to give up
 * @returns {Promise<Answers[What]>}
 */
export async function ask(what, parameters = {}, onProgress = () => {}) {
  for (let wait = 25; ; wait = Math.min(2 * wait, 150)) {
    const answer = await askOnce(what, parameters);
    if (answer.error !== undefined) throw new Error(answer.error);
    if (answer.pending === undefined) return /** @type {Answers[What]} */ (answer);
    onProgress(answer.pending);
    await pause(wait);
  }
}
