import { Store } from "./store";

export type Theme = "system" | "light" | "dark";

const STORAGE_KEY = "predastore.theme";
const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

function loadTheme(): Theme {
  try {
    const stored = localStorage.getItem(STORAGE_KEY);
    return stored === "light" || stored === "dark" ? stored : "system";
  } catch {
    return "system";
  }
}

export const theme = new Store(loadTheme());
/** The theme in effect, for code that draws on a canvas. */
export const isDark = new Store(false);

function applyTheme(): void {
  const dark = theme.get() === "system" ? systemIsDark.matches : theme.get() === "dark";
  document.documentElement.dataset.theme = dark ? "dark" : "light";
  isDark.set(dark);
}

export function setTheme(choice: Theme): void {
  theme.set(choice);
  applyTheme();
  try {
    localStorage.setItem(STORAGE_KEY, choice);
  } catch {
    // Storage is disabled: the choice lasts until the page is reloaded.
  }
}

systemIsDark.addEventListener("change", applyTheme);
applyTheme();
