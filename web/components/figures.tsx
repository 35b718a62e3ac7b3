/** Components that display single values: statuses, meters, facts and times. */
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { formatPercent, formatRelative, formatTime, MISSING } from "../format.ts";

export type Tone = "good" | "warning" | "bad" | "active" | "neutral";

/** Each tone also has a shape, so that color is never the only cue. */
const SHAPES: Readonly<Record<Tone, string>> = {
	good: "M3 8.5l3.5 3.5L13 4.5",
	warning: "M8 2l6.5 12h-13zM8 7v2.5M8 11.7v.1",
	bad: "M4 4l8 8M12 4l-8 8",
	active: "M5 3.5l7 4.5-7 4.5z",
	neutral: "M8 4a4 4 0 100 8 4 4 0 000-8",
};

export function ToneIcon({ tone }: { readonly tone: Tone }) {
	return (
		<svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
			<path d={SHAPES[tone]} />
		</svg>
	);
}

/** A short status label. */
export function Status({ tone, children }: { readonly tone: Tone; readonly children: ComponentChildren }) {
	return (
		<span class={`status ${tone}`}>
			<ToneIcon tone={tone} />
			{children}
		</span>
	);
}

/** Shows how much of a limit is used, as a bar and as text. */
export function Meter(props: {
	/** The accessible name. */
	readonly label: string;
	readonly value: number;
	readonly max: number;
	/** A reserved or requested amount, drawn hatched on top of `value`. */
	readonly pending?: number | undefined;
	/** The label. Defaults to the percentage. */
	readonly text?: string | undefined;
	/** Defaults to warning from 80% and bad from 95%. Use `active` for progress. */
	readonly tone?: Tone | undefined;
}) {
	const shareOf = (value: number) => Math.min(1, Math.max(0, value / props.max || 0));
	const share = shareOf(props.value);
	const total = shareOf(props.value + (props.pending ?? 0));
	const tone = props.tone ?? (total >= 0.95 ? "bad" : total >= 0.8 ? "warning" : "active");
	const text = props.text ?? formatPercent(share);
	return (
		<span class={`meter ${tone}`}>
			<meter class="visually-hidden" aria-label={props.label} aria-valuetext={text} value={share} />
			<span class="bar">
				<span style={{ width: `${100 * share}%` }} />
				<span style={{ width: `${100 * (total - share)}%` }} />
			</span>
			<span aria-hidden="true">{text}</span>
		</span>
	);
}

/** A list of named values. Omits those that are undefined, null or false. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }) {
	const known = Object.entries(facts).filter(([, value]) => (value ?? false) !== false);
	return (
		<dl class="facts">
			{known.map(([name, value]) => (
				<div key={name}>
					<dt>{name}</dt>
					<dd>{value}</dd>
				</div>
			))}
		</dl>
	);
}

/** A headline value. Group several in a `<div class="stats">`. */
export function Stat(props: {
	readonly label: string;
	readonly value: ComponentChildren;
	readonly detail?: ComponentChildren;
	readonly href?: string | undefined;
}) {
	return (
		<div class="card stat">
			{props.href === undefined ? <span>{props.label}</span> : <a href={props.href}>{props.label}</a>}
			<strong>{props.value}</strong>
			{props.detail && <span>{props.detail}</span>}
		</div>
	);
}

const nowMs = signal(Date.now());
setInterval(() => {
	nowMs.value = Date.now();
}, 20_000);

/** `3 min ago`, kept current, with the exact time as its tooltip. */
export function Time({ at }: { readonly at: string | null | undefined }) {
	if (!at) return MISSING;
	return (
		<time dateTime={at} title={formatTime(at)}>
			{formatRelative(at, nowMs.value)}
		</time>
	);
}
