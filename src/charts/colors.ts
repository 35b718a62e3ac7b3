/** The color palette of all charts. */

export const INK = "#1f2933";
export const MUTED = "#616e7c";
export const SHADE = "#c3ccd5";
export const GRID = "#e9edf1";
/** From the colorblind-safe Okabe-Ito palette. */
export const SERIES = ["#0072b2", "#d55e00", "#009e73", "#cc79a7"] as const;

/** @param value from -1 (blue) through 0 (nearly white) to 1 (orange) */
export function divergingColor(value: number): string {
	const full = SERIES[value < 0 ? 0 : 1];
	const neutral = 246;
	const channels = [1, 3, 5].map((at) =>
		Math.round(neutral + Math.abs(value) * (Number.parseInt(full.slice(at, at + 2), 16) - neutral)),
	);
	return `rgb(${channels.join()})`;
}
