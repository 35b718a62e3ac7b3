/** Formats numbers and times for display. A missing value is shown as a dash. */
type Maybe<T> = T | null | undefined;

export const MISSING = "–";
/** Shown instead of an epsilon. The node uses the same wording. */
export const EXACT_TEXT = "exact, no differential privacy";

const orMissing =
	<T>(format: (value: T) => string) =>
	(value: Maybe<T>): string =>
		value === undefined || value === null || Number.isNaN(value) ? MISSING : format(value);

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const significant = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

/** `12,345` */
export const formatCount = orMissing<number>(whole.format);

/** Formats an epsilon, a delta or a loss to three significant digits: `0.123`, `1e-6`, `1,234`. */
export const formatNumber = orMissing((value: number) => {
	if (value !== 0 && Math.abs(value) < 1e-3) return Number(value.toPrecision(3)).toExponential();
	return (Math.abs(value) >= 100 ? whole : significant).format(value);
});

/** Formats a fraction from 0 to 1: `93.4%`. */
export const formatPercent = orMissing((share: number) => `${Number((100 * share).toFixed(1))}%`);

/** Formats a size in decimal units: `1.23 MB`. */
export const formatBytes = orMissing((bytes: number) => {
	const units = ["B", "kB", "MB", "GB", "TB"];
	const power = units.findLastIndex((_, power) => power === 0 || bytes >= 0.9995 * 1000 ** power);
	return `${significant.format(bytes / 1000 ** power)} ${units[power]}`;
});

/** Formats seconds: `250 ms`, `4.2 s`, `3 min`, `5 h`, `12 days`. */
export const formatDuration = orMissing((seconds: number) => {
	const size = Math.abs(seconds);
	if (size < 1) return `${Math.round(1000 * seconds)} ms`;
	if (size < 90) return `${Number(seconds.toPrecision(2))} s`;
	if (size < 90 * 60) return `${Math.round(seconds / 60)} min`;
	if (size < 48 * 3600) return `${Math.round(seconds / 3600)} h`;
	return `${whole.format(seconds / 86_400)} days`;
});

/** Formats a time in the browser's time zone: `2026-03-01 14:05:09`. */
export const formatTime = orMissing((at: string | number) => {
	const date = new Date(at);
	const local = new Date(date.getTime() - 60_000 * date.getTimezoneOffset());
	return Number.isNaN(local.getTime()) ? MISSING : local.toISOString().slice(0, 19).replace("T", " ");
});

/** `2026-03-01`. A date without a time has no time zone and is not converted. */
export const formatDate = orMissing((at: string | number) =>
	typeof at === "string" && at.length === 10 ? at : formatTime(at).slice(0, 10),
);

/** Formats a time relative to now: `3 min ago`, `in 12 days`. */
export function formatRelative(at: string | number, nowMs: number): string {
	const seconds = (new Date(at).getTime() - nowMs) / 1000;
	if (Math.abs(seconds) < 60) return "just now";
	const span = Math.abs(seconds) < 90 ? "1 min" : formatDuration(Math.abs(seconds));
	return seconds < 0 ? `${span} ago` : `in ${span}`;
}

const IRREGULAR_WORDS = new Map([
	["secure_mpc", "Secure MPC"],
	["de_identified", "De-identified"],
]);

/** Formats an identifier as words: `privacy_officer` becomes `Privacy officer`. */
export function formatWords(identifier: string): string {
	return (
		IRREGULAR_WORDS.get(identifier.replaceAll(/[ -]/g, "_")) ??
		identifier.replaceAll(/[_-]/g, " ").replace(/^./, (first) => first.toUpperCase())
	);
}

const STATE_WORDS: Readonly<Record<string, string>> = {
	accepted: "Approved",
	rejected: "Refused",
	pending: "Undecided",
};

/** Formats a job's state or a member's decision, matching the Approve and Refuse buttons. */
export function formatState(state: string): string {
	return STATE_WORDS[state] ?? formatWords(state);
}

/** `1 job`, `2 jobs` */
export function counted(count: number, one: string, many = `${one}s`): string {
	return `${formatCount(count)} ${count === 1 ? one : many}`;
}
