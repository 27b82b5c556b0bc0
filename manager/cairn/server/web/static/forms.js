// What all forms share: a prediction that is out of date looks so, a failed request says so, and what was typed stays.
// Whether Apply fits the prediction is the server's decision; see predicted.py.
import { $, $$ } from "./find.js";

const PREDICTION_TIMEOUT_MS = 90000;
const SILENT = "The manager did not answer.";
const UNSURE = "It may have got the request: look under Tasks before you repeat it.";
const KEPT = "typed";

const predicts = (element) => element.matches("form[data-predicts]");
const controls = () => $$(`${$("#drawer .drawer") ? "#drawer" : "main"} :is(input, select, textarea):not([type=hidden], [type=file])`);
const valueOf = (field) => (/radio|checkbox/.test(field.type) ? field.checked : field.value);
const typedIn = (form) => JSON.stringify([...form.elements].filter(({ name, type }) => name && type !== "hidden").map(valueOf));

// For each form, what its fields said when the prediction on the screen was asked for.
const shown = new WeakMap();
const outdated = (form) => shown.get(form) !== typedIn(form);
const mark = (form) => $("#outcome")?.setAttribute("aria-busy", outdated(form));

// The nearest place for an error, and the element whose request has failed.
const nearby = () => $("#drawer .trouble") ?? $("main .trouble");
let failed;

function complain(element, text) {
  const place = nearby() ?? $(".trouble") ?? $("#offline");
  failed = element;
  place.textContent = text;
  place.hidden = false;
  place.scrollIntoView({ block: "nearest" });
  if (!predicts(element)) return;
  const again = Object.assign(document.createElement("button"), { className: "link", textContent: "Check again" });
  again.setAttribute("form", element.id);
  place.append(" ", again);
}

const forgive = () => $$(".trouble").forEach((place) => { place.hidden = true; place.replaceChildren(); });

document.addEventListener("input", ({ target }) => {
  target.closest(".drawer")?.classList.add("typed");
  if (!target.form || !predicts(target.form)) return;
  forgive();
  mark(target.form);
});

document.addEventListener("htmx:configRequest", ({ detail }) => { if (predicts(detail.elt)) detail.timeout = PREDICTION_TIMEOUT_MS; });

document.addEventListener("htmx:beforeRequest", (event) => {
  const { elt: element, xhr, requestConfig: { verb, triggeringEvent } } = event.detail;
  // A new prediction discards the one that somebody may be applying.
  const needed = () => !element.closest("[inert]") && (outdated(element) || triggeringEvent?.type === "submit");
  if (predicts(element) && !needed()) return event.preventDefault();
  if (element === failed || element.id === "act") forgive();
  if (predicts(element)) predicting(element, xhr);
  if (element.id === "act") acting(element, xhr);
  // The answer to a form that was closed must not get into the next one.
  if (verb === "post") element.addEventListener("htmx:beforeOnLoad", (load) => { if (!element.isConnected) load.preventDefault(); }, { once: true });
  for (const end of ["error", "timeout"]) xhr.addEventListener(end, () => { if (element.isConnected) complain(element, silence(element)); });
});

const silence = (element) => (element.id === "act" ? `${SILENT} ${UNSURE}` : SILENT);

function predicting(form, xhr) {
  const asked = typedIn(form);
  shown.delete(form);
  mark(form);
  // Before "load", at which htmx sends the request that has waited: that may not be needed any more.
  xhr.addEventListener("readystatechange", () => {
    if (xhr.readyState !== xhr.DONE || xhr.status !== 200 || !form.isConnected) return;
    shown.set(form, asked);
    mark(form);
  });
}

// Until the answer is there, nothing can be typed in vain, or pressed twice.
function acting(form, xhr) {
  const area = form.closest(".drawer, main > *"), focus = document.activeElement;
  area.inert = true;
  xhr.addEventListener("loadend", () => {
    if (xhr.getResponseHeader("HX-Redirect")) return;
    area.inert = false;
    focus.focus();
    const fields = $("form[data-predicts]", area);
    if (fields?.isConnected && outdated(fields)) htmx.trigger(fields, "predict");
  });
}

// A refusal would open a drawer in place of the form. What a proxy answers is no part of any page.
document.addEventListener("htmx:beforeSwap", ({ detail }) => {
  const { xhr, requestConfig: { elt: element } } = detail, ours = xhr.getResponseHeader("HX-Retarget");
  if (xhr.status < 400 || (ours && !nearby())) return;
  detail.shouldSwap = false;
  const said = $$(".body p", new DOMParser().parseFromString(xhr.responseText, "text/html")).map((each) => each.textContent);
  complain(element, ours ? said.join(" ") : `${silence(element)} (HTTP ${xhr.status})`);
});

// What was typed outlasts a new login, apart from passwords.
export function keep() {
  const values = controls().map((field) => [field.name, field.matches("[type=password], .masked, [data-secret]") ? "" : valueOf(field)]);
  sessionStorage.setItem(KEPT, JSON.stringify({ address: location.href, values }));
}

document.addEventListener("htmx:beforeOnLoad", ({ detail: { xhr } }) => { if (xhr.getResponseHeader("HX-Redirect")?.startsWith("/login")) keep(); });

// A plain form stays on the screen until a page of the console has come in its place.
async function send(form, button) {
  const [address, fields] = [button?.hasAttribute("formaction") ? button.formAction : form.action, new FormData(form, button)];
  const answer = await fetch(address, { method: "POST", body: new URLSearchParams(fields) });
  const page = new DOMParser().parseFromString(await answer.text(), "text/html"), main = $(".bar ~ main", page);
  if (answer.redirected && (!main || $("[data-live]", main))) {
    if ($(".login", page)) keep();
    return location.assign(answer.url);
  }
  if (!main) {
    const said = $$("[data-problem]", page).map((each) => each.textContent);
    return complain(form, said.join(" ") || `${SILENT} ${UNSURE} (HTTP ${answer.status})`);
  }
  const passwords = answer.ok ? [] : $$("[type=password]", form);
  if (answer.redirected) history.replaceState(null, "", answer.url);
  document.title = page.title;
  $("main").replaceWith(main);
  htmx.process(main);
  for (const { id, value } of passwords) Object.assign(document.getElementById(id) ?? {}, { value });
  ($("[autofocus], [role=alert]:not([hidden]), [role=status]", main) ?? main).scrollIntoView({ block: "nearest" });
  $("[autofocus]", main)?.focus();
}

document.addEventListener("submit", (event) => {
  const { target: form, submitter } = event;
  if (event.defaultPrevented || !form.matches(".bar ~ main form.fields[method=post]")) return;
  event.preventDefault();
  forgive();
  const sent = send(form, submitter);
  form.inert = true;
  sent.catch(() => complain(form, `${SILENT} ${UNSURE}`)).finally(() => { form.inert = false; });
});

addEventListener("load", () => {
  const kept = JSON.parse(sessionStorage.getItem(KEPT));
  sessionStorage.removeItem(KEPT);
  if (kept?.address !== location.href) return;
  controls().forEach((field, place) => {
    const [name, value] = kept.values[place] ?? [];
    if (name !== field.name || value === valueOf(field)) return;
    field[typeof value === "boolean" ? "checked" : "value"] = value;
    field.dispatchEvent(new Event("input", { bubbles: true }));
  });
});
