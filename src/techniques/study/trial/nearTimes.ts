/** Finds two analyses that count the events up to nearly the same time, with only a few events in between. */
import { nameCutEvent } from "../contract/trialNames.ts";
import { isBeyond, isMultiple } from "../survival/timeGrid.ts";
import type { Census } from "./census.ts";
import type { Finding } from "./findings.ts";
import type { Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";

/** Two times are near if they differ by less than this share. A wider gap does not date the events in it. */
const NEAR = 0.1;
const ENOUGH_RATIOS = 100;

/** A follow-up time, and one of its `ends`. */
type End = Value & { readonly end: number };

/** The times of two analyses, and the first divided by the second in some rows with an event. */
interface Times {
	readonly one: Value;
	readonly other: Value;
	readonly ratios: number[];
}

interface Pair {
	readonly ends: readonly [End, End];
	readonly differing: number[];
	/** Whether the ends lie far apart in the time of a row between them. */
	isFar?: boolean;
}

export function* findNearTimes(census: Census): Passes<Finding[]> {
	const times = listTimes(census);
	const converted = times.filter(hasStepInOtherUnit);
	if (converted.length > 0)
		yield (slice) => {
			for (const one of converted) sampleRatios(one, slice);
		};

	const candidates = () => listPairs(times);
	const near = yield* census.nearPairs(candidates, (pair, slice) => compare(pair, slice, census));
	const dating = near.filter(({ isFar }) => !isFar);
	return dating.map(({ ends, differing: chosen }) => {
		const [one, other] = [nameEvents(ends[0]), nameEvents(ends[1])];
		const facts = { code: "near_copy", units: census.countUnits(chosen.length), one, other } as const;
		const [parts, topic] = [ends.map(({ part }) => part), [one.name, other.name].sort().join()];
		const origin = ends.map(({ key }) => key).sort() + topic + census.originOf(parts);
		return { facts, units: chosen.length, chosen, sides: [parts], topic, origin };
	});
}

function listTimes({ parts }: Census): Times[] {
	// A repetition counts nothing that the accepted analysis has not.
	const accepted = new Set(parts.filter(({ isAccepted }) => isAccepted).map(({ key }) => key));
	const times = parts
		.filter(({ isNew, key }) => !(isNew && accepted.has(key)))
		.flatMap(({ values: [time] }) => (time?.ends?.length ? [time] : []));
	return times
		.flatMap((one, at) =>
			(one.part.isNew ? times.slice(at + 1) : []).map((other) => ({ one, other, ratios: [] })),
		)
		.filter(({ one, other }) => one.part.name.analysis !== other.part.name.analysis)
		.filter(mayCountSameEvents);
}

/** Two registered columns can hold one time in different units, so equal events suffice. */
function mayCountSameEvents({ one, other }: Times): boolean {
	const nameEvent = ({ part: { values } }: Value) => (values[1]?.cut?.whole ?? values[1])?.name;
	const isRelated = one.sources.isSubsetOf(other.sources) || other.sources.isSubsetOf(one.sources);
	return isRelated || nameEvent(one) === nameEvent(other);
}

function hasStepInOtherUnit({ one, other }: Times): boolean {
	return one.key !== other.key && (one.listed?.step ?? other.listed?.step) !== undefined;
}

function sampleRatios({ one, other, ratios }: Times, slice: Slice): void {
	if (ratios.length >= ENOUGH_RATIOS) return;
	const [own, its] = [readEvents(one, slice), readEvents(other, slice)];
	for (const [row, time] of own.times.entries())
		if (own.events[row] && its.events[row] && its.times[row]! > 0) ratios.push(time / its.times[row]!);
}

function* listPairs(times: readonly Times[]): Generator<Pair> {
	for (const { one: time, other: otherTime, ratios } of times) {
		// The median is the change of unit, even if one of the times is rounded or capped.
		const ratio = ratios.sort((a, b) => a - b)[ratios.length >> 1] ?? 1;
		for (const one of listEnds(time, otherTime, ratio))
			for (const other of listEnds(otherTime, time, 1 / ratio))
				if (mayBeNear(one, other)) yield { ends: [one, other], differing: [] };
	}
}

/** Adds the multiples of a time's step that lie around each end of the other, which `ratio` converts. */
function listEnds(time: Value, other: Value, ratio: number): End[] {
	const step = time.listed?.step;
	const around = other.ends!.flatMap((end) => {
		if (step === undefined || isMultiple(end * ratio, step)) return [];
		return [Math.floor, Math.ceil].map((round) => round((end * ratio) / step) * step);
	});
	const horizon = time.part.values[1]?.cut?.horizon;
	const ends = [...new Set([...time.ends!, ...around])].filter((end) => end > 0 && !isBeyond(end, horizon));
	return ends.map((end) => ({ ...time, ends, end }));
}

function mayBeNear(one: End, other: End): boolean {
	if (one.key !== other.key) return true;
	const areShared = one.ends!.includes(other.end) && other.ends!.includes(one.end);
	return !areShared && Math.abs(one.end - other.end) < NEAR * Math.max(one.end, other.end);
}

/** The two times may have different units, so each end is measured in the row's own time. */
function compare(pair: Pair, slice: Slice, { few }: Census): void {
	const [one, other] = pair.ends;
	const [own, its] = [readEvents(one, slice), readEvents(other, slice)];
	const isBetween = (row: number) => {
		if (!own.events[row] || !its.events[row]) return false;
		const [time, otherTime] = [own.times[row]!, its.times[row]!];
		if (isBeyond(time, one.end) === isBeyond(otherTime, other.end)) return false;
		pair.isFar ||= one.key !== other.key && Math.abs(one.end / time - other.end / otherTime) >= NEAR;
		return true;
	};
	slice.addUnits(pair.differing, isBetween, few);
}

function readEvents({ part }: Value, slice: Slice) {
	const { values, uncut } = slice.read(part);
	return { times: values[0]!, events: uncut ?? values[1]! };
}

function nameEvents({ part, end }: End) {
	const { name, cut } = part.values[1]!;
	return { name: nameCutEvent(cut?.whole.name ?? name, end), analysis: part.name.analysis };
}
