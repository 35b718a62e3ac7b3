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

/** A follow-up time, and one of its `ends`. */
type End = Value & { readonly end: number };

interface Pair {
	readonly ends: readonly [End, End];
	readonly differing: number[];
	/** Whether the ends lie far apart in the time of a row between them. */
	isFar?: boolean;
}

export function* findNearTimes(census: Census): Passes<Finding[]> {
	const candidates = () => listPairs(census);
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

function* listPairs({ parts }: Census): Generator<Pair> {
	// A repetition counts nothing that the accepted analysis has not.
	const accepted = new Set(parts.filter(({ isAccepted }) => isAccepted).map(({ key }) => key));
	const times = parts
		.filter(({ isNew, key }) => !(isNew && accepted.has(key)))
		.flatMap(({ values: [time] }) => (time?.ends ? [time] : []));
	for (const [at, time] of times.entries())
		for (const otherTime of time.part.isNew ? times.slice(at + 1) : [])
			for (const one of listEnds(time, otherTime))
				for (const other of listEnds(otherTime, time))
					if (mayBeNear(one, other)) yield { ends: [one, other], differing: [] };
}

/** Adds the multiples of a time's step that lie around each end of the other. */
function listEnds(time: Value, other: Value): End[] {
	const step = time.key === other.key ? time.listed?.step : undefined;
	const around = other.ends!.flatMap((end) => {
		if (step === undefined || isMultiple(end, step)) return [];
		return [Math.floor(end / step) * step, Math.ceil(end / step) * step];
	});
	const horizon = time.part.values[1]?.cut?.horizon;
	const ends = [...new Set([...time.ends!, ...around])].filter((end) => end > 0 && !isBeyond(end, horizon));
	return ends.map((end) => ({ ...time, ends, end }));
}

function mayBeNear(one: End, other: End): boolean {
	if (one.part.name.analysis === other.part.name.analysis) return false;
	if (one.key !== other.key)
		return one.sources.isSubsetOf(other.sources) || other.sources.isSubsetOf(one.sources);
	const areShared = one.ends!.includes(other.end) && other.ends!.includes(one.end);
	return !areShared && Math.abs(one.end - other.end) < NEAR * Math.max(one.end, other.end);
}

/** The two times may have different units, so each end is measured in the row's own time. */
function compare(pair: Pair, slice: Slice, { few }: Census): void {
	const [one, other] = pair.ends;
	const [own, its] = [slice.read(one.part), slice.read(other.part)];
	const [events, otherEvents] = [own.uncut ?? own.values[1]!, its.uncut ?? its.values[1]!];
	const isBetween = (row: number) => {
		if (!events[row] || !otherEvents[row]) return false;
		const [time, otherTime] = [own.values[0]![row]!, its.values[0]![row]!];
		if (isBeyond(time, one.end) === isBeyond(otherTime, other.end)) return false;
		pair.isFar ||= one.key !== other.key && Math.abs(one.end / time - other.end / otherTime) >= NEAR;
		return true;
	};
	slice.addUnits(pair.differing, isBetween, few);
}

function nameEvents({ part, end }: End) {
	const { name, cut } = part.values[1]!;
	return { name: nameCutEvent(cut?.whole.name ?? name, end), analysis: part.name.analysis };
}
