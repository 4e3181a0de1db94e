// Removes the page's warning about missing scripts once all of them have run, or shows it as soon as one has failed.
// Importing a module again does not run it again, but reports whether it and its own imports succeeded.

const warning = document.getElementById("not-loaded");
const others = [...document.scripts].filter(({ src, type }) => type === "module" && src && src !== import.meta.url);

Promise.all(others.map(({ src }) => import(src))).then(
  () => warning?.remove(),
  () => warning?.classList.add("failed"),
);

export {};
