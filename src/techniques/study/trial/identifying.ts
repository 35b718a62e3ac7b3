/** Finds out how a study uses identifying columns, by changing their values and evaluating it again. */
import { dayOf } from "#src/data/features/featureColumns.ts";
import type { Bins } from "#src/data/features/identifyingColumns.ts";
import type { RegisteredSchema } from "#src/data/schema.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { StudyColumn } from "../contract/table.ts";
import type { Census } from "./census.ts";
import { type Part, type Readings, type Rows, settingFor, type TriedJob, type Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import { describePart, describeUnits, describeValue } from "./sentences.ts";
import type { Slice } from "./slice.ts";
import { isDifferent, isSame, nameValue } from "./values.ts";

const DAY_MS = 86_400_000;
/** Moves nearly every date to another day of the month, and to another month. */
const SHIFT_DAYS = 32;
/** A column with no more dates than this, such as the day of the export, is as public as a constant. */
const MAX_FIXED_DATES = 3;
/** Follow-up that ends on a fixed day gives the entry dates of the censored. That is usual unless it covers nearly all. */
const MOST_UNITS = 0.9;
/** A curve whose other times have no more values than this holds no durations, as when its bounds cut off most dates. */
const MAX_CONSTANTS = 3;

export function* findIdentifying(
	study: TriedJob,
	schema: RegisteredSchema,
	census: Census,
): Passes<string[]> {
	const checks = [
		new MarkedColumns(study, schema.identifying),
		new ListedDates(study, settingFor(schema).columns, census),
	];
	yield (slice) => {
		for (const check of checks) check.add(slice);
	};
	const single = study.parts
		.filter(({ values }) => values.some(({ listed }) => listed?.isSingle))
		.map(({ name }) => `With \`revealTimes\`, ${describePart(name)} reveals the times of single records.`);
	return [...checks.flatMap((check) => check.findings()), ...single];
}

/** A use is fine if moving every value to the start of its bin changes nothing. */
class MarkedColumns {
	readonly #study: TriedJob;
	readonly #marked: readonly { name: string; bins: Bins; users: Map<Part | string, string> }[];

	/** @param identifying as in the schema */
	constructor(study: TriedJob, identifying: Readonly<Record<string, Bins>> = {}) {
		this.#study = study;
		this.#marked = Object.entries(identifying).flatMap(([name, bins]) => {
			const users = study.parts.filter((part) => part.sources.has(name) || part.conditions.has(name));
			const known = bins === "never" ? users.map((part) => [part, describePart(part.name)] as const) : [];
			return users.length === 0 ? [] : { name, bins, users: new Map<Part | string, string>(known) };
		});
	}

	add(slice: Slice): void {
		for (const { name, bins, users } of this.#marked) {
			if (bins === "never") continue;
			const coarse = slice.codes.get(name)!.map((code) => binStart(code, bins));
			const readings = this.#study.read(withCodes(slice, [[name, coarse]]));
			for (const part of this.#study.parts) {
				const [{ isIn }, changed] = [slice.read(part), readings.get(part)!];
				if (isIn.some((own, row) => own !== changed.isIn[row]))
					users.set(part, `the rows of ${describePart(part.name)}`);
				for (const value of part.values.filter(({ isReference }) => !isReference)) {
					const others = changed.values[value.index]!;
					if (slice.valuesOf(value).some((own, row) => isDifferent(own, others[row]!)))
						users.set(value.key, describeValue(nameValue(value)));
				}
			}
		}
	}

	findings(): string[] {
		return this.#marked.flatMap(({ name, bins, users }) => {
			if (users.size === 0) return [];
			const [first, ...more] = users.values();
			const user = listText([first!, ...(more.length > 0 ? [`${more.length} more`] : [])]);
			const how =
				bins === "never" ? "" : ` more finely than by ${typeof bins === "number" ? `bins of ${bins}` : bins}`;
			return `The identifying column \`${name}\` is used${how}, for ${user}.`;
		});
	}
}

function binStart(code: number, bins: Exclude<Bins, "never">): number {
	// 0.3 / 0.1 is just below 3, and 3 × 0.1 just above 0.3.
	if (typeof bins === "number") return Number((Math.floor(code / bins + 1e-9) * bins).toPrecision(15));
	if (Number.isNaN(code)) return code;
	const date = new Date(code * DAY_MS).toISOString();
	return dayOf(bins === "year" ? `${date.slice(0, 4)}-01-01` : `${date.slice(0, 7)}-01`);
}

interface Curve {
	readonly value: Value;
	/** The units whose listed time changes if their dates are later, those with an event, and those with both. */
	moved: number;
	events: number;
	movedEvents: number;
	/** Whether some listed time changes in both directions, and so tells a date to within a few weeks. */
	hasDate: boolean;
	/** Some of the times that change in neither direction. */
	readonly steady: Set<number>;
}

/** A duration stays the same if all of a record's dates move together. A listed time that changes tells a date. */
class ListedDates {
	readonly #study: TriedJob;
	readonly #census: Census;
	readonly #dates: ReadonlySet<string>;
	readonly #curves: readonly Curve[];

	/** @param columns the registered ones */
	constructor(study: TriedJob, columns: readonly StudyColumn[], census: Census) {
		this.#study = study;
		this.#census = census;
		this.#dates = new Set(columns.flatMap(({ name, kind }) => (kind === "date" ? name : [])));
		this.#curves = study.parts
			.filter(({ sources }) => !sources.isDisjointFrom(this.#dates))
			.flatMap(({ values }) => values.filter(({ listed }) => listed))
			.map((value) => ({ value, moved: 0, events: 0, movedEvents: 0, hasDate: false, steady: new Set() }));
	}

	add(slice: Slice): void {
		if (this.#curves.length === 0) return;
		const [later, earlier] = [this.#shifted(slice, SHIFT_DAYS), this.#shifted(slice, -SHIFT_DAYS)];

		for (const curve of this.#curves) {
			const { value, steady } = curve;
			const valuesIn = (readings: Readings) => readings.get(value.part)!.values[value.index]!;
			const [times, after, before] = [slice.valuesOf(value), valuesIn(later), valuesIn(earlier)];
			const events = slice.valuesOf(value.part.values[1]!);
			const { step } = value.listed!;
			const cellOf = (time: number) => (step === undefined ? time : Math.ceil(time / step));
			const hasMoved = (row: number) => isDifferent(cellOf(times[row]!), cellOf(after[row]!));
			curve.moved += slice.countUnits(hasMoved);
			curve.events += slice.countUnits((row) => events[row]! > 0);
			curve.movedEvents += slice.countUnits((row) => events[row]! > 0 && hasMoved(row));

			for (const [row, time] of times.entries()) {
				if (Number.isNaN(time)) continue;
				const others = [after[row]!, before[row]!];
				curve.hasDate ||= !others.some((other) => isSame(cellOf(time), cellOf(other)));
				if (steady.size <= MAX_CONSTANTS && others.every((other) => isSame(time, other))) steady.add(time);
			}
		}
	}

	#shifted(slice: Slice, days: number): Readings {
		const isVaried = (codes: Float64Array) => new Set(codes).size > Math.min(MAX_FIXED_DATES, slice.rows / 4);
		const changed = [...slice.codes]
			.filter(([name, codes]) => this.#dates.has(name) && isVaried(codes))
			.map(([name, codes]) => [name, codes.map((day) => day + days)] as const);
		return this.#study.read(withCodes(slice, changed));
	}

	findings(): string[] {
		return this.#curves.flatMap(({ value, moved, events, movedEvents, hasDate, steady }) => {
			const { part } = value;
			const isMostly = movedEvents > events / 2 || moved > MOST_UNITS * this.#census.sizeOf(part).units;
			if (!isMostly && !(hasDate && steady.size <= MAX_CONSTANTS)) return [];
			const dates = listText([...part.sources.intersection(this.#dates)].map((name) => `\`${name}\``));
			return `The sums list ${describeValue(nameValue(value))} and the event for ${describeUnits(this.#census.countUnits(moved))}. It is a calendar date, computed from ${dates}, and not a duration.`;
		});
	}
}

function withCodes(
	{ rows, unitStarts, codes }: Rows,
	changed: readonly (readonly [string, Float64Array])[],
): Rows {
	return { rows, unitStarts, codes: new Map([...codes, ...changed]) };
}
