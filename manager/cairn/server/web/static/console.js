// Live parts, the drawer and the keyboard. The pages also work without this, except that they stand still.
import { prefix } from "./cluster.js";
import { $, $$ } from "./find.js";
import { keep } from "./forms.js";
import "./zone.js";

// One stream of events brings all parts of this page. A hidden page needs none; browsers allow only six to a server.
const SILENCE = 25000;
const STEPS = "a, button, input, summary";
let stream, followed, alarm;

function follow() {
  const parts = [...new Set($$("[data-live]").map((part) => part.dataset.live))].sort();
  const query = parts.map((part) => `part=${encodeURIComponent(part)}`).join("&");
  if (document.hidden || !parts.length) return leave();
  if (stream && query === followed) return;
  leave();
  followed = query;
  stream = new EventSource(`${prefix}/live?${query}`);
  stream.onmessage = ({ data }) => { online(); Object.entries(JSON.parse(data)).forEach(replace); };
  stream.onerror = lost;
  alarm = setTimeout(lost, SILENCE);
}

function leave() {
  clearTimeout(alarm);
  stream?.close();
  stream = undefined;
}

function online() {
  clearTimeout(alarm);
  alarm = setTimeout(lost, SILENCE);
  $("#offline").hidden = true;
}

function lost() {
  const banner = $("#offline");
  const since = $(".live").textContent.trim().replace("live, ", "");
  if (banner.hidden) banner.textContent = `Not live since ${since}. Trying again.`;
  banner.hidden = false;
  leave();
  alarm = setTimeout(retry, 2000);
}

async function retry() {
  // An ended session can't be resumed: the page then shows the login.
  const answer = await fetch(`${prefix}/parts/clock`, { redirect: "manual" }).catch(() => undefined);
  if (answer?.type === "opaqueredirect") { keep(); location.reload(); }
  else if (answer?.ok) follow();
  else alarm = setTimeout(retry, 2000);
}

// A link that is replaced while it is pressed, or while its answer is on the way, does nothing.
const postponed = new Map();
let pressed;
document.addEventListener("pointerdown", ({ target }) => { pressed = target; });
for (const end of ["pointerup", "pointercancel", "contextmenu"]) document.addEventListener(end, () => setTimeout(() => { pressed = undefined; }));
setInterval(() => [...postponed].forEach(replace), 300);

function replace([address, html]) {
  postponed.delete(address);
  for (const part of $$("[data-live]").filter((each) => each.dataset.live === address)) {
    if (part.contains(pressed ?? null) || $(".htmx-request", part)) { postponed.set(address, html); continue; }
    const fresh = document.createElement("template");
    fresh.innerHTML = html;
    if (fresh.innerHTML === part.innerHTML) continue;
    const focus = $$(STEPS, part).indexOf(document.activeElement);
    const open = $$("details", part).map((each) => each.open);
    part.innerHTML = html;
    tickAgain();
    $$("details", part).forEach((each, place) => { each.open ||= open[place]; });
    if (focus >= 0) $$(STEPS, part)[focus]?.focus({ preventScroll: true });
    htmx.process(part);
  }
  moveOn();
}

// The page of what was renamed or removed gives way to another one, once no drawer lies over it.
function moveOn() {
  const part = $("[data-instead]:has([data-missing])");
  if (part && !$("#drawer").childElementCount) location.replace($("[data-missing] a", part)?.href ?? prefix + part.dataset.instead);
}

// The VMs that are ticked in a list. One that the filter hides keeps its tick, but the buttons leave it out.
const ticks = new Set();

function tickAgain() {
  $$(".selection [name=vms]").forEach((each) => { each.checked = ticks.has(each.value); });
  $$(".selection").forEach(count);
}

function count(form) {
  const all = $("[data-all]", form), boxes = $$("[name=vms]", form), ticked = boxes.filter((each) => each.checked).length;
  if (!all) return;
  all.checked = ticked === boxes.length;
  all.indeterminate = ticked > 0 && !all.checked;
  $("[data-selected]", form).textContent = ticked ? `${ticked} selected` : "";
}

document.addEventListener("change", ({ target }) => {
  const form = target.closest(".selection");
  if (!form) return;
  if (target.matches("[data-all]")) $$("[name=vms]", form).forEach((each) => { each.checked = target.checked; });
  $$("[name=vms]", form).forEach((each) => (each.checked ? ticks.add(each.value) : ticks.delete(each.value)));
  count(form);
});
// After Back, the browser ticks the boxes again.
addEventListener("load", () => $$(".selection [name=vms]:checked").forEach((each) => ticks.add(each.value)));
document.addEventListener("htmx:afterSwap", tickAgain);

// A menu closes when something is chosen, at a click elsewhere, and with Escape.
const shut = (keep) => $$(".menu[open]").forEach((menu) => { menu.open = menu === keep; });
document.addEventListener("click", ({ target }) => shut(target.closest(".menu :is(summary, [aria-disabled])")?.closest(".menu")));
document.addEventListener("keydown", ({ key }) => { if (key === "Escape") shut(); });

document.addEventListener("visibilitychange", follow);
addEventListener("load", follow);

// The drawer has an address of its own, and the browser's Back closes it.
function opened(address) {
  const state = { drawer: true };
  if (history.state?.drawer) history.replaceState(state, "", address);
  else history.pushState(state, "", address);
  $$(".switch, header.bar, main").forEach((each) => { each.inert = true; });
  ($("#drawer [autofocus]") || $("#drawer .drawer"))?.focus();
  selectSize();
  nameCluster();
}

// What is typed replaces the present size. In front of it, 500 would turn 400 GiB into 500400.
const selectSize = () => $("#drawer .unit [autofocus]")?.select();
selectSize();

// The drawer covers the list of clusters.
function nameCluster() {
  const [name, place] = [$(".switch [aria-current=true]"), $("#drawer [data-cluster]")];
  if (name && place) place.textContent = `in ${name.textContent}`;
}
nameCluster();

function close(event) {
  const way = $("#drawer [data-close]");
  if (!way) return;
  event.preventDefault();
  if (history.state?.drawer) history.back();
  else location.assign(way.href);
}

addEventListener("popstate", () => {
  if (!$("#drawer").childElementCount) return location.reload();
  $("#drawer").replaceChildren();
  $$(".switch, header.bar, main").forEach((each) => { each.inert = false; });
  moveOn();
  follow();
});

document.addEventListener("htmx:afterSettle", ({ detail }) => {
  const { requestConfig: { verb }, pathInfo, target, xhr } = detail;
  // What was posted and answered directly has no address that could be loaded again.
  const moved = verb === "get" || new URL(xhr.responseURL).pathname !== pathInfo.requestPath;
  if (target.id === "drawer") opened(moved ? xhr.responseURL : location.href);
  else if (target.id === "list") history.replaceState(history.state, "", xhr.responseURL);
  follow();
});

// Seconds that pass while something runs.
setInterval(() => $$("[data-since]").forEach((each) => {
  const seconds = Math.max(Math.round((Date.now() - new Date(each.dataset.since)) / 1000), 0);
  each.textContent = seconds < 60 ? `${seconds} s` : `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}), 1000);

// A click beside the drawer may be a slip, and must not cost what was typed.
document.addEventListener("click", (event) => { if (event.target.closest("[data-close], .scrim:not(:has(+ .typed))")) close(event); });

document.addEventListener("keydown", (event) => {
  if (event.key === "Escape") close(event);
  const typing = event.target.matches("input, textarea, select");
  if (event.key === "/" && !typing && !event.ctrlKey && !event.metaKey) { event.preventDefault(); $(".find input").focus(); }
});
