// Browsers don't send the #anchor of an address, so the server can't lead back to it after the login. Links in alerts have one.
const to = document.querySelector("input[name=to]");
if (to && location.hash && !to.value.includes("#")) {
  to.value += location.hash;
  for (const link of document.querySelectorAll("a[href^='/login/oidc']")) link.search = new URLSearchParams({ to: to.value });
}
