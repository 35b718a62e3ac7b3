/** What a person accepts with a finding, and how findings about the same units read as one. */
import type { Census } from "./census.ts";
import type { Difference } from "./differences.ts";
import type { FindingFacts } from "./facts.ts";
import type { Value } from "./parts.ts";
import { describeFinding } from "./sentences.ts";

/** The units that a finding singles out. */
export interface Exposure extends Pick<Difference, "units" | "chosen"> {
	/** Equal for findings that would have the same units if no registered value were missing. */
	readonly origin: string;
	/** Whether the finding says that any unit of its origin can be singled out. */
	readonly isOfAnyUnit?: boolean;
}

export interface Finding extends Exposure, Pick<Difference, "sides"> {
	readonly facts: FindingFacts;
	/** The values that single out the units. Absent if sets of rows do. */
	readonly values?: readonly Value[];
	/** Findings on one topic read as one, even if their units differ. */
	readonly topic: string;
}

/** Tells an approver what {@link isAccepted} will let pass. Change the two together. */
export function acceptanceNote(hasPersons: boolean): string {
	const units = hasPersons ? "persons" : "records";
	return `If you approve, you accept that this study and later ones may reveal any value of each of the ${units} that are singled out here, including values in other columns. Later studies that single out the same ${units} will not be flagged. Your node flags them again only if the dataset changes, if a study singles out fewer of them, or if a study splits an identifying column into groups that are too small. Approvals also combine. For example, if you approve one study that singles out 6 ${units} and another that singles out 2 of those, you will not be asked about the other 4, because subtraction already reveals their totals. This applies whenever the smaller group is at most half of the larger one.`;
}

/**
 * Whether a finding has the units of one or several accepted ones, no more narrowly, or lacks some of one's units only
 * because of missing values, or because those were accepted on their own.
 */
export function isAccepted(finding: Exposure, accepted: readonly Exposure[]): boolean {
	const hasAll = ({ chosen }: Exposure) => finding.chosen.every((tag) => chosen.includes(tag));
	if (accepted.some((one) => one.origin === finding.origin && (one.isOfAnyUnit || hasAll(one)))) return true;

	return (
		isUnionOf(finding, accepted) || accepted.some((one) => hasAll(one) && isRestOf(finding, one, accepted))
	);
}

/** Whether subtracting accepted sets from `whole` leaves the finding, which must be at least half of it. */
function isRestOf({ units, chosen }: Exposure, whole: Exposure, accepted: readonly Exposure[]): boolean {
	const taken = whole.chosen.filter((tag) => !chosen.includes(tag));
	const isWideEnough = chosen.length >= taken.length && units >= whole.units - taken.length;
	return isWideEnough && isUnionOf({ units: taken.length, chosen: taken }, accepted);
}

/** Only disjoint sets may be joined, or else subtracting them would leave a narrower one. */
function isUnionOf(finding: Pick<Exposure, "units" | "chosen">, accepted: readonly Exposure[]): boolean {
	const own = new Set(finding.chosen);
	const within = accepted.filter(({ chosen }) => chosen.every((tag) => own.has(tag)));
	let rest = own;
	let spare = finding.units - finding.chosen.length;
	for (const { chosen, units } of within.sort((one, other) => other.chosen.length - one.chosen.length)) {
		if (units - chosen.length > spare || !chosen.every((tag) => rest.has(tag))) continue;
		rest = rest.difference(new Set(chosen));
		spare -= units - chosen.length;
	}
	return rest.size === 0;
}

/** Returns one text for each group of findings with the same units or topic. It counts every unit of the group. */
export function describeFindings(findings: readonly Finding[], census: Census): string[] {
	const groups: [Finding, ...Finding[]][] = [];
	for (const finding of findings) {
		census.requireTime();
		const group = groups.find(([first]) => {
			// Such a finding says more than another, so its text must be shown.
			if (finding.isOfAnyUnit) return first.origin === finding.origin;
			return first.topic === finding.topic || isAccepted(finding, [first]);
		});
		if (group === undefined) groups.push([finding]);
		else group.push(finding);
	}

	return groups.map((group) => {
		const [{ facts, chosen, isOfAnyUnit, origin }] = group;
		const parts = group.flatMap(({ sides }) => sides.flat().filter(({ isNew }) => isNew));
		const analyses = new Set(
			parts.sort((one, other) => one.place - other.place).map(({ name }) => name.analysis),
		);
		const units = unitsIn(group);
		const isCounted = units === chosen.length || (isOfAnyUnit && group.every((one) => one.origin === origin));
		return describeFinding(facts, [...analyses], isCounted ? undefined : census.countUnits(units));
	});
}

/** Identical records have one tag, and are always singled out together. */
function unitsIn(findings: readonly Finding[]): number {
	const byTag = new Map(findings.flatMap(({ chosen }) => [...Map.groupBy(chosen, (tag) => tag)]));
	return [...byTag.values()].flat().length;
}
