/** The color theme. It follows the system setting until the user switches it. */
import { effect, signal } from "@preact/signals";

const STORED = "althing.theme";
const system = matchMedia("(prefers-color-scheme: dark)");
const wantsDark = () => (localStorage.getItem(STORED) ?? (system.matches ? "dark" : "light")) === "dark";

export const isDark = signal(wantsDark());

system.addEventListener("change", () => {
	isDark.value = wantsDark();
});
effect(() => {
	document.documentElement.style.colorScheme = isDark.value ? "dark" : "light";
});

export function switchTheme(): void {
	isDark.value = !isDark.value;
	if (isDark.value === system.matches) localStorage.removeItem(STORED);
	else localStorage.setItem(STORED, isDark.value ? "dark" : "light");
}
