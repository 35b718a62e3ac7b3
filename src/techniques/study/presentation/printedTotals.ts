/**
 * Keeps the totals of a study's analyses from differing by a small cell. The analyses take turns, and a total becomes a
 * range if it is close to one that is already printed. Ranges are made of printed counts only.
 */
import type { AnalysisResult } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type {
	Bounds,
	CellCounts,
	EventTotal,
	GroupCount,
	PrintedCounts,
	Range,
	Sources,
} from "../contract/printedCounts.ts";
import { flowTotals, listNearGroups, mayDifferByFewPersons, mayOverlap, type Total } from "./flowTotals.ts";
import {
	areSameSources,
	type Division,
	divideRecords,
	findImpliedEvents,
	groupEvents,
	groupSizes,
	isNearDivision,
	type KeyedCount,
	listModelEvents,
	shareSources,
} from "./groupCounts.ts";
import { exactly, findMiddle, minus, plus, rangeBeside, rangeText } from "./ranges.ts";
import { listRemainders } from "./remainders.ts";
import { roundPart } from "./sizes.ts";
import { isAtExcludedSites, isFew, type Rules, shownEvents } from "./smallCells.ts";

interface Analysis {
	readonly result: AnalysisResult;
	readonly spec: AnalysisSpec;
	readonly counts: PrintedCounts;
	/** Present if it was shown before. */
	readonly first: BoundedTotals | undefined;
}

interface Flow extends Analysis {
	readonly totals: readonly Total[];
	/** The index of the total after the exclusions. */
	readonly selectedAt: number;
}

const UNBOUNDED: Range = { low: Number.NEGATIVE_INFINITY, high: Number.POSITIVE_INFINITY };

interface Shown extends Range {
	/** Absent if the total is exact. Totals that share it are off by the same amount, so their difference is printed. */
	readonly unknown?: object | undefined;
}

/** What a reader knows. */
interface Printed {
	readonly totals: { total: Total; shown: Shown }[];
	readonly present: (CellCounts["present"][number] & { total: Total })[];
	/** No range may start from an `implied` count, which a rounded fit does not give away. */
	readonly events: (EventTotal & { total: Total; implied?: number })[];
	readonly groups: {
		total: Total;
		groups?: readonly GroupCount[];
		divisions?: readonly Division[];
		counts: Partial<Record<string, readonly KeyedCount[]>>;
	}[];
}

export interface BoundedTotals {
	readonly bounds: Bounds;
	/** The numbers that replace the bounded totals, for programs that calculate with them. */
	readonly middles: { readonly records?: number | undefined; readonly events?: number | undefined };
	readonly printed?: Printed;
	readonly anchors?: Rules["anchors"];
}

/**
 * Returns what stands for the exact counts of each analysis.
 * @param earlier the analyses of earlier studies, which keep what they printed
 */
export function boundTotals(
	analyses: readonly Analysis[],
	earlier: readonly BoundedTotals[],
	rules: Rules,
): BoundedTotals[] {
	const cohort = analyses.flatMap(({ result }) => result.flow?.records ?? [])[0] ?? Number.NaN;
	const flows = analyses.map((one): Flow | undefined => {
		const [{ flow, persons }, { externalRecords }] = [one.result, one.counts];
		if (flow === undefined || one.first) return undefined;
		const totals = flowTotals(flow, one.spec, { ...rules, cohort, persons, externalRecords });
		return { ...one, totals, selectedAt: flow.exclusions.length };
	});

	const printed = new PrintedTotals(
		rules,
		earlier.flatMap((one) => one.printed ?? []),
	);
	const hasSubgroups = new Set(analyses.map(({ spec }) => String(spec.where))).size > 1;
	const added = flows.filter((flow) => flow !== undefined).sort((a, b) => turnOf(a) - turnOf(b));
	const bounded = new Map(added.map((flow) => [flow, printed.add(flow, hasSubgroups)]));
	return analyses.map(
		({ first }, at) =>
			bounded.get(flows[at]!) ?? {
				bounds: first?.bounds ?? {},
				middles: first?.middles ?? {},
				anchors: first?.anchors,
			},
	);
}

/** A Table 1 goes first, because all its cells must be rounded with its size. */
function turnOf({ counts, totals }: Flow): number {
	return (counts.cells ? 0 : 2) + Number(totals.some(({ hiddenStep }) => hiddenStep));
}

function isExact({ low, high }: Range): boolean {
	return low === high;
}

function inexact(range: Range): Shown {
	return { ...range, unknown: {} };
}

class PrintedTotals {
	readonly #rules: Rules;
	readonly #totals: Printed["totals"];
	readonly #present: Printed["present"];
	readonly #events: Printed["events"];
	readonly #groups: Printed["groups"];

	constructor(rules: Rules, earlier: readonly Printed[]) {
		this.#rules = rules;
		this.#totals = earlier.flatMap(({ totals }) => totals);
		this.#present = earlier.flatMap(({ present }) => present);
		this.#events = earlier.flatMap(({ events }) => events);
		this.#groups = earlier.flatMap(({ groups }) => groups);
	}

	add(flow: Flow, hasSubgroups: boolean): BoundedTotals {
		const { result, counts, totals, selectedAt } = flow;
		const { cells } = counts;
		// What one subgroup excludes may be what another selects, so their totals cannot be kept back.
		const isSubgroup = hasSubgroups && !cells && selectedAt > 0 && !totals[1]!.hiddenStep;
		const hasExact = totals.some((total) => this.#exactBeside(total).includes(total.records));
		const isUnknown = this.#rules.unreadJob !== undefined;
		const shown = hasExact || isSubgroup || isUnknown ? this.#countDown(totals) : this.#countUp(totals);
		this.#totals.push(...totals.map((total, at) => ({ total, shown: shown[at]! })));

		const [total, analyzed] = [totals.at(-1)!, shown.at(-1)!];
		const [sizes, divisions] = [groupSizes(result, counts), divideRecords(result, counts)];
		const isRedivided = this.#tellsDivision(divisions, total, cells !== undefined);
		const implied = findImpliedEvents(result, this.#rules);
		const isRounded =
			(implied !== undefined && this.#isNearEvents(implied.implied, implied.sources, total)) ||
			analyzed.unknown !== undefined ||
			isUnknown ||
			isRedivided ||
			this.#tellsGroup(sizes, total) ||
			(cells !== undefined &&
				(this.#tellsMissing(cells, total) ||
					this.#tellsEvents(counts.events, total) ||
					this.#tellsSubgroup(counts, total) ||
					this.#tellsGroup(groupEvents(counts), total)));
		const anchors = isRounded ? this.#findAnchors(sizes, cells, total) : undefined;
		if (!isRounded) this.#addGroups(sizes, total, { groups: counts.groups, divisions });
		if (!isRounded && cells) this.#addTable(counts, cells, total);

		const events = cells ? undefined : this.#addEvents(counts, total, isRedivided);
		// A model that prints no events gives them by its null deviance or covariance. NaN stands for that count.
		if (!isRounded && counts.events.length === 0 && "formula" in result) {
			const { column, count } = listModelEvents({ ...result, events: Number.NaN })[0]!;
			this.#events.push({ column, sources: this.#rules.listSources!([column]), count, total, ...implied });
		}
		const flowTexts = this.#flowTexts(flow, shown);
		const isOwn = (one: { total: Total }) => totals.includes(one.total);
		return {
			anchors,
			printed: {
				totals: this.#totals.filter(isOwn),
				present: this.#present.filter(isOwn),
				events: this.#events.filter(isOwn),
				groups: this.#groups.filter(isOwn),
			},
			bounds: {
				...(isRounded && { size: rangeText(analyzed) }),
				...(events && { events: rangeText(events) }),
				...(flowTexts && { flowTexts }),
			},
			middles: {
				...(isRounded && { records: findMiddle(analyzed) ?? roundPart(total.records, this.#rules) }),
				events: events && findMiddle(events),
			},
		};
	}

	/** Beside a printed count of 144, about 150 would show that the few further records are in that group. */
	#findAnchors(sizes: readonly KeyedCount[], cells: CellCounts | undefined, own: Total): Rules["anchors"] {
		const isNear = (one: number, other: number) => Math.abs(one - other) < this.#rules.setting.smallestCell;
		// The counts of a cohort that differs by many records would bias the percentages.
		const similar = this.#groups.filter(({ total }) => isNear(total.records, own.records));
		const pairs = [...sizes, ...(cells?.counts ?? [])].flatMap((one) => {
			const near = this.#listAlike(one, own, similar).find((printed) => isNear(printed, one.count));
			if (near === undefined) return [];
			// Other results repeat a group's size without its name, as a curve does in its first number at risk.
			const names = cells || near === one.count ? [one.key] : [one.key, one.count];
			return names.map((name) => [name, near]);
		});
		return Object.fromEntries(pairs);
	}

	#addGroups(
		counts: readonly KeyedCount[],
		total: Total,
		sizes?: Pick<Printed["groups"][number], "groups" | "divisions">,
	): void {
		this.#groups.push({ total, ...sizes, counts: Object.groupBy(counts, ({ key }) => key) });
	}

	/** Whether another analysis, or a row above in the same table, has divided the same records into nearly these groups. */
	#tellsDivision(divisions: readonly Division[], own: Total, hasRows: boolean): boolean {
		const same = this.#groups.filter(({ total }) => total.records === own.records && mayOverlap(total, own));
		const printed = same.flatMap((one) => one.divisions ?? []);
		return divisions.some((one, at) =>
			isNearDivision(
				one,
				[...printed, ...divisions.slice(0, hasRows ? at : 0)],
				this.#rules.setting.smallestCell,
			),
		);
	}

	/** Whether a group's count is close to the same group's in another analysis. */
	#tellsGroup(counts: readonly KeyedCount[], own: Total): boolean {
		const { smallestCell } = this.#rules.setting;
		return counts.some((one) => rangeBeside(one.count, this.#listAlike(one, own), smallestCell));
	}

	/** Whether a group has nearly the records of a subgroup whose events were printed earlier, or for a table, whose size was. */
	#tellsSubgroup({ groups, events, cells }: PrintedCounts, own: Total): boolean {
		const same = this.#events.filter(({ sources }) =>
			events.some((one) => areSameSources(one.sources, sources)),
		);
		return [...same, ...(cells ? this.#totals.filter(({ shown }) => !shown.unknown) : [])]
			.filter(({ total }) => mayOverlap(total, own))
			.some(({ total }) => listNearGroups(total, groups, this.#rules).length > 0);
	}

	/** Returns the printed groups that have nearly the records of a subgroup. */
	#listNearGroups(own: Total): GroupCount[] {
		const printed = this.#groups.filter(({ total }) => mayOverlap(total, own));
		return listNearGroups(
			own,
			printed.flatMap(({ groups = [] }) => groups),
			this.#rules,
		);
	}

	/** Returns the printed counts of the same group, and of the same columns or their components. */
	#listAlike({ key, sources }: Omit<KeyedCount, "count">, own: Total, among = this.#groups): number[] {
		return among
			.flatMap(({ total, counts }) => (mayOverlap(total, own) ? (counts[key] ?? []) : []))
			.flatMap((one) => (shareSources(one.sources, sources) ? one.count : []));
	}

	#addTable(counts: PrintedCounts, cells: CellCounts, total: Total): void {
		this.#addGroups([...groupEvents(counts), ...cells.counts], total);
		this.#present.push(...cells.present.map((one) => ({ total, ...one })));
		this.#events.push(...counts.events.map((one) => ({ total, ...one })));
	}

	/** Whether a few missing values would follow from a Table 1 and another, or from a fit that was printed earlier. */
	#tellsMissing({ present }: CellCounts, own: Total): boolean {
		const { smallestCell } = this.#rules.setting;
		const fills = (count: Range, { low, high }: Range) =>
			count.low === count.high &&
			low < high &&
			// A few persons may have any number of records, so their range has no lower end.
			high - (Number.isFinite(low) ? low : count.low) < smallestCell &&
			low <= count.low &&
			count.low <= high;

		return present.some(({ column, range, hidesGroup }) => {
			// Whatever one table of the same records hides, the total of another gives by subtraction.
			const givesHidden = this.#present
				.filter(
					(one) => one.column === column && one.total.records === own.records && mayOverlap(one.total, own),
				)
				.some((one) => one.hidesGroup !== hidesGroup || isExact(one.range) !== isExact(range));
			if (givesHidden) return true;

			const others = [
				...this.#present.filter((one) => one.column === column),
				...this.#totals.flatMap(({ total, shown }) =>
					!shown.unknown && total.columns.includes(column) ? { total, range: shown } : [],
				),
			].flatMap((one) => (mayOverlap(one.total, own) ? one.range : []));
			const counts = others.flatMap(({ low, high }) => (low === high ? low : []));
			const isClose = range.low === range.high && rangeBeside(range.low, counts, smallestCell) !== undefined;
			return isClose || others.some((other) => fills(other, range) || fills(range, other));
		});
	}

	/** Whether a level of a Table 1 is close to events that were printed earlier. */
	#tellsEvents(levels: readonly EventTotal[], own: Total): boolean {
		return this.#events.some(({ total, sources, level, count, implied = count }) => {
			const counts = levels.flatMap((one) => (shareSources(one.sources, sources) ? one.count : []));
			return (
				level === undefined &&
				mayOverlap(total, own) &&
				rangeBeside(implied, counts, this.#rules.setting.smallestCell) !== undefined
			);
		});
	}

	/** Whether a count is close to events that were printed or implied earlier, and equal to none. */
	#isNearEvents(count: number, sources: Sources | undefined, own: Total): boolean {
		const counts = this.#events
			.filter((one) => shareSources(one.sources, sources) && mayOverlap(one.total, own))
			.map((one) => one.implied ?? one.count);
		return rangeBeside(count, counts, this.#rules.setting.smallestCell) !== undefined;
	}

	#countDown(totals: readonly Total[]): Shown[] {
		const shown: Shown[] = [];
		for (const total of totals) {
			const [above, known] = [shown.at(-1), this.#known(total)];
			if (above && total.hiddenStep && !(above.unknown && known))
				shown.push(inexact(minus(above, total.hiddenStep)));
			else shown.push(known ?? this.#judge(total));
		}
		return shown;
	}

	#countUp(totals: readonly Total[]): Shown[] {
		const shown: Shown[] = [];
		for (const [at, total] of [...totals.entries()].reverse()) {
			const [below, next, known] = [shown[0], totals[at + 1], this.#known(total)];
			if (known) shown.unshift(known);
			else if (below && next?.hiddenStep) shown.unshift(inexact(plus(below, next.hiddenStep)));
			else if (below?.unknown && next)
				shown.unshift({ ...below, ...plus(below, exactly(total.records - next.records)) });
			else shown.unshift(this.#judge(total));
		}
		return shown;
	}

	/** An equal total may be that of other records, which was not compared with all that these may overlap. */
	#known(own: Total): Shown | undefined {
		const equal = this.#totals.find(
			({ total }) => Object.is(total.records, own.records) && mayOverlap(total, own),
		);
		if (equal === undefined || equal.shown.unknown) return equal?.shown;

		const others = this.#exactBeside(own).filter((records) => records !== own.records);
		const range = rangeBeside(own.records, others, this.#rules.setting.smallestCell);
		return range ? inexact(range) : equal.shown;
	}

	#exactBeside(own: Total): number[] {
		return this.#totals.flatMap(({ total, shown }) =>
			!shown.unknown && mayOverlap(total, own) ? total.records : [],
		);
	}

	/** A total stays exact unless it is close to a printed one, or may be a count that a Table 1 hides. */
	#judge(own: Total): Shown {
		const { records, columns } = own;
		const { smallestCell } = this.#rules.setting;
		const present = this.#present.filter(
			({ total, column }) => columns.includes(column) && mayOverlap(total, own),
		);
		const hidden = present.find(
			({ range: { low, high } }) => low < high && low <= records && records <= high,
		);
		if (hidden && Number.isFinite(hidden.range.low)) return inexact(hidden.range);
		const low = smallestCell * Math.floor(records / smallestCell);
		const coarse = inexact({ low, high: low + smallestCell - 1 });
		if (hidden && new Set(columns).size === 1) return coarse;

		const counts = present.flatMap(({ range: { low, high } }) => (low === high ? low : []));
		const exact = this.#totals.filter(({ shown }) => !shown.unknown);
		const remainders = listRemainders(own, exact).map(({ read }) => read(({ total }) => total.records));
		const range =
			rangeBeside(records, this.#exactBeside(own), smallestCell) ??
			rangeBeside(records, counts, smallestCell) ??
			rangeBeside(records, remainders, smallestCell) ??
			rangeBeside(
				records,
				this.#listNearGroups(own).map((one) => one.records),
				smallestCell,
			);
		if (range) return inexact(range);
		return this.#mayBeNear(own, exact) ? coarse : exactly(records);
	}

	/** Whether a count needs hiding although no printed count is close to it. */
	#mayBeNear(own: Total, printed: readonly { total: Total }[]): boolean {
		if (this.#rules.unreadJob) return true;
		return printed.some(({ total }) => mayDifferByFewPersons(total, own, this.#rules));
	}

	/**
	 * Returns what stands for the events, if they or those of a group are close to printed ones.
	 * @param isRedivided whether its groups are those of another analysis, apart from a few records
	 */
	#addEvents(counts: PrintedCounts, own: Total, isRedivided: boolean): Range | undefined {
		const events = counts.events.filter(({ count }) =>
			shownEvents({ records: own.records, events: count }, this.#rules),
		);
		const [range] = events.flatMap(({ sources, level, count }) => {
			const same = this.#events.filter((one) => shareSources(one.sources, sources));
			const others = same.filter(({ total }) => mayOverlap(total, own));
			const remainders = listRemainders(
				own,
				same.filter((one) => one.level === level),
			).map(({ read }) => ({
				total: { records: read(({ total }) => total.records) },
				count: read((one) => one.count),
			}));
			const ofGroups = this.#listNearGroups(own).flatMap(({ by, group, records }) =>
				this.#listAlike({ key: JSON.stringify([by, group]), sources }, own).map((count) => ({
					count,
					total: { records },
				})),
			);
			const bound =
				this.#boundEvents(count, own, others) ?? this.#boundEvents(count, own, [...remainders, ...ofGroups]);
			const isNear = this.#mayBeNear(own, others) || this.#isNearEvents(count, sources, own);
			return bound ?? (isNear ? UNBOUNDED : []);
		});
		if (range) return events.length === 1 ? range : UNBOUNDED;

		this.#events.push(...events.map((one) => ({ total: own, ...one })));
		if (isRedivided || this.#tellsGroup(groupEvents(counts), own) || this.#tellsSubgroup(counts, own))
			return events.length === 1 ? exactly(events[0]!.count) : UNBOUNDED;

		this.#addGroups(groupEvents(counts), own);
		return undefined;
	}

	/**
	 * Beside the events of nearly the same records, the range includes their count. Otherwise it would reveal whether the
	 * few records in between have an event.
	 */
	#boundEvents(
		count: number,
		own: Total,
		others: readonly { count: number; total: Pick<Total, "records"> }[],
	): Range | undefined {
		const { smallestCell } = this.#rules.setting;
		const isPrinted = others.some((one) => one.total.records === own.records && one.count === count);
		const ranges = others.flatMap(({ total, count: printed }) => {
			if (!isFew(Math.abs(total.records - own.records), this.#rules)) return [];
			return (own.records < total.records ? minus : plus)(exactly(printed), {
				low: 0,
				high: smallestCell - 1,
			});
		});
		const near = ranges.find(({ low, high }) => low <= count && count <= high);
		if (!isPrinted && (near || ranges.some(({ low }) => Number.isNaN(low)))) return near ?? UNBOUNDED;
		const counts = others.map((one) => one.count);
		return rangeBeside(count, counts, smallestCell);
	}

	/** Returns nothing if the flow can be printed as it would be alone. */
	#flowTexts({ result, totals, selectedAt }: Flow, shown: readonly Shown[]): Bounds["flowTexts"] {
		const between = (from: number, to: number) => {
			const [above, below] = [shown[from]!, shown[to]!];
			const isEmpty = totals[from]!.records === totals[to]!.records;
			if (isEmpty || above.unknown === below.unknown || totals[to]!.hiddenStep) return undefined;
			return rangeText(minus(above, below), this.#rules.setting.smallestCell);
		};
		const steps = totals.slice(1).map((_, at) => between(at, at + 1));
		if (!shown.at(-1)!.unknown && steps.every((text) => text === undefined)) return undefined;

		const hasExcludedSites = result.flow?.dropped.some(isAtExcludedSites);
		return {
			cohort: rangeText(shown[0]!),
			selected: rangeText(shown[selectedAt]!),
			exclusions: steps.slice(0, selectedAt),
			dropped: steps.slice(selectedAt),
			incomplete: between(selectedAt + Number(hasExcludedSites), totals.length - 1),
		};
	}
}
