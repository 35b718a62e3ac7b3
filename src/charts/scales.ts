/** Scales that map values to pixels, and round tick values for axes. */

export type Interval = readonly [number, number];
export type Scale = (value: number) => number;

export interface Tick {
	readonly value: number;
	readonly label: string;
}

const DAY_MS = 86_400_000;

/** Returns a linear scale. The ends of the domain must differ. */
export function linearScale([least, largest]: Interval, [fromPx, toPx]: Interval): Scale {
	return (value) => fromPx + ((value - least) / (largest - least)) * (toPx - fromPx);
}

/** Returns a logarithmic scale. The ends of the domain must be positive and differ. */
export function logarithmicScale([least, largest]: Interval, pixels: Interval): Scale {
	const linear = linearScale([Math.log(least), Math.log(largest)], pixels);
	return (value) => linear(Math.log(value));
}

/** Returns a scale that expands the low end, where amounts and counts cluster. */
export function squareRootScale([least, largest]: Interval, pixels: Interval): Scale {
	const linear = linearScale([0, Math.sqrt(largest - least)], pixels);
	return (value) => linear(Math.sqrt(value - least));
}

/**
 * Returns at most `steps` + 1 ascending ticks at multiples of 1, 2 or 5 times a power of ten. The ends must
 * differ.
 */
export function numberTicks(values: Interval, steps = 6): Tick[] {
	const step = roundStep((values[1] - values[0]) / steps);
	return multiples(values, step).map((value) => ({ value, label: numberText(value, 12) }));
}

/** Returns ticks for {@link squareRootScale}, which are denser at the low end. */
export function squareRootTicks([least, largest]: Interval): Tick[] {
	const ticks = [25, 4, 1].flatMap((part) => numberTicks([least, least + (largest - least) / part], 2));
	return [...new Map(ticks.map((tick) => [tick.value, tick])).values()].sort((a, b) => a.value - b.value);
}

/**
 * Returns ticks at round years, or at months or days for a short range.
 * @param days since 1970-01-01
 */
export function dateTicks(days: Interval): Tick[] {
	const [first, last] = days;
	if (last - first < 90)
		return multiples(days, Math.ceil((last - first) / 3)).map((value) => ({ value, label: dateText(value) }));
	const monthOf = (day: number) => {
		const date = new Date(day * DAY_MS);
		return 12 * (date.getUTCFullYear() - 1900) + date.getUTCMonth();
	};
	const months: Interval = [monthOf(first - 1) + 1, monthOf(last)];
	const span = months[1] - months[0];
	const step = [1, 3, 6, 12].find((one) => span <= 4 * one) ?? 12 * roundStep(span / 72);
	return multiples(months, step).map((month) => {
		const value = Date.UTC(1900, month) / DAY_MS;
		return { value, label: dateText(value).slice(0, step < 12 ? 7 : 4) };
	});
}

/**
 * Formats a day as 1980-12-31.
 * @param day since 1970-01-01
 */
export function dateText(day: number): string {
	return new Date(day * DAY_MS).toISOString().slice(0, 10);
}

/**
 * Formats a number compactly, as 0.25, 1990, 25k or 1.5M.
 * @param digits the maximum number of significant digits
 */
export function numberText(value: number, digits = 3): string {
	const size = Math.abs(value);
	const [unit, suffix] = size >= 1e6 ? [1e6, "M"] : size >= 1e4 ? [1e3, "k"] : [1, ""];
	return `${Number((value / unit).toPrecision(digits))}${suffix}`;
}

function roundStep(least: number): number {
	const power = 10 ** Math.floor(Math.log10(least));
	return power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
}

function multiples([least, largest]: Interval, step: number): number[] {
	const slack = 1e-9;
	const first = Math.ceil(least / step - slack);
	const length = Math.floor(largest / step + slack) - first + 1;
	return Array.from({ length }, (_, i) => Math.max(least, (first + i) * step));
}
