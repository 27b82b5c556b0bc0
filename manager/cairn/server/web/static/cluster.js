// On a page of another cluster, all addresses begin with this.
export const prefix = location.pathname.match(/^\/clusters\/[^/]+(?=\/)/)?.[0] ?? "";
