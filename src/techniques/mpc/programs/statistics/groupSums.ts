/** Adds up the organizations' groups, keeps small groups hidden, and reads what was opened. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { type Estimate, gaussianLaw, type NoiseLaw } from "#src/techniques/queries/estimate.ts";
import { cellCount } from "#src/techniques/queries/spec.ts";
import { addVectors, boundedInputs } from "../../arithmetic/bounds.ts";
import { isAtLeast } from "../../arithmetic/comparison.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import type { Opened } from "../../program.ts";
import { type Revealed, thresholdBit } from "../../revealed.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import {
	capOf,
	FINE_STEPS,
	type GroupLimits,
	type GroupQuery,
	type GroupSum,
	guardedCounts,
	STEPS,
} from "../common/recordGroups.ts";

/** A variance of this many times its rounding error has three correct digits. */
const MIN_PRECISE = 1000;

/**
 * Sums the organizations' groups and opens them: with noise under differential privacy, and otherwise only
 * the groups that {@link chooseShown} allows. One record changes each vector by at most {@link STEPS}. An exact job
 * takes the rounds of one comparison plus 1, and those of two more for each direction in which it has several groups.
 */
export function openGroups(
	circuit: StageCircuit,
	groups: number,
	names: readonly GroupSum[],
	limits: GroupLimits & Pick<GroupQuery, "by">,
): void {
	if (circuit.isPrivate) {
		for (const name of names) openSum(circuit, name, groups);
		return;
	}
	const cap = BigInt(capOf(limits));
	const summed = (name: string, leastEach: number, largestEach: number) =>
		addVectors(
			boundedInputs(circuit, name, groups, {
				least: cap * BigInt(leastEach),
				largest: cap * BigInt(largestEach),
			}),
		);
	const records = summed("records", 0, 1);
	const counts = guardedCounts(circuit, records, limits);
	const enough = isAtLeast(counts, [BigInt(limits.minimumRecords)]);
	const shown = chooseShown(counts, enough, limits.minimumRecords, limits.by?.map(cellCount));
	circuit.output("enough", enough.vector);
	if (shown !== enough) circuit.output("shown", shown.vector);
	// Only the counts are compared. The other sums pass no mask, so they need not be consistent with the counts.
	for (const name of names) {
		if (name === "records") {
			circuit.output(name, records.times(shown).vector);
			continue;
		}
		const steps = summed(name, name === "deviations" ? -STEPS : 0, STEPS);
		const rests = summed(`${name}Rest`, -FINE_STEPS / 2, FINE_STEPS / 2);
		circuit.output(fineName(name), steps.scaled(BigInt(FINE_STEPS)).plus(rests).times(shown).vector);
	}
}

/**
 * Returns 1 for each group that may be opened. Another job's margin or total must not reveal the small groups by
 * subtraction, so each row and column of the table is protected, and then the whole.
 * @param sizes of the table's dimensions. The last varies fastest
 */
function chooseShown(
	counts: Numbers,
	enough: Numbers,
	least: number,
	sizes: readonly number[] = [],
): Numbers {
	const { length } = counts;
	if (length === 1 || least === 1) return enough;
	const small = counts.times(enough.negated().plus(1));
	let [shown, stride] = [enough, length];
	for (const size of sizes.filter((one) => one > 1 && one < length)) {
		stride /= size;
		// A closed group counts as small, because its other margin would reveal it, and with it the group that it covers.
		shown = closeLast(shown, small.plus(enough).minus(shown), { size, stride, least });
	}
	return closeLast(shown, counts.times(shown.negated().plus(1)), { size: length, stride: 1, least });
}

/** In each line of `size` groups that lie `stride` apart, closes the last shown one if the line hides only a few records. */
function closeLast(
	shown: Numbers,
	hidden: Numbers,
	{ size, stride, least }: Record<"size" | "stride" | "least", number>,
): Numbers {
	const { circuit, length } = shown;
	const groups = [...Array(length).keys()];
	const lines = groups.map((group) => Math.floor(group / stride / size) * stride + (group % stride));
	const totals = hidden.at(groups.toSorted((a, b) => lines[a]! - lines[b]!)).sum(size);
	const reached = isAtLeast(totals, [1n, BigInt(least)]);
	const [hasAny, hasEnough] = [0, 1].map((at) => reached.at(lines.map((line) => 2 * line + at)));

	// Adding shifted copies counts the shown groups from each group to the end of its line.
	let remaining = shown;
	for (let shift = 1; shift < size; shift *= 2) {
		const later = groups.map((group) =>
			lines[group + shift * stride] === lines[group] ? group + shift * stride : length,
		);
		remaining = remaining.plus(Numbers.join([remaining, Numbers.constant(circuit, [0])]).at(later));
	}
	return shown.times(isAtLeast(remaining.minus(hasAny!).plus(hasEnough!), [1n]));
}

/** Opens one sum by additions alone: with noise, or exactly under homomorphic encryption. */
function openSum(circuit: StageCircuit, name: GroupSum, groups: number): void {
	const sum = circuit.sumOfInputs(name, groups);
	if (name !== "records" && circuit.isExact) {
		const rests = circuit.sumOfInputs(`${name}Rest`, groups);
		circuit.output(fineName(name), circuit.add(circuit.combine([[sum, BigInt(FINE_STEPS)]]), rests));
		return;
	}
	const steps = name === "records" ? circuit.combine([[sum, BigInt(STEPS)]]) : sum;
	circuit.output(name, circuit.noised(name, steps, STEPS));
}

/** Noised sums, and the exact ones that earlier versions stored, are opened in whole steps under their plain name. */
function fineName(name: GroupSum): string {
	return `fine/${name}`;
}

/**
 * Describes what {@link openGroups} opens.
 * @param what the sums, as a noun phrase
 */
export function revealedGroups(
	what: string,
	{ minimumRecords, by }: Pick<GroupLimits, "minimumRecords"> & Pick<GroupQuery, "by">,
	isPrivate: boolean,
): Revealed[] {
	if (isPrivate) return [{ id: "result", what }];
	const bit = thresholdBit(by === undefined ? "there are" : "each group has", minimumRecords);
	const where = by && by.length > 1 ? ", or those of a row or column," : "";
	const ofGroups = `${bit.what}, and whether the other groups together${where} have only a few`;
	return [{ id: "result", what, minimumRecords }, by === undefined ? bit : { ...bit, what: ofGroups }];
}

/** The opened sums of each group, scaled so that one record contributes at most 1. */
export interface OpenedGroups {
	readonly law: NoiseLaw;
	/** Whether numbers of the group were opened. */
	isOpen(group: number): boolean;
	value(name: GroupSum, group: number): number;
	/** Present if a group with enough records stays closed. */
	readonly closedWarning: AnswerWarning | false;
	/** Warns if rounding distorts the exact variance of a group. */
	precisionWarning(column: string): AnswerWarning | false;
}

export function openedGroups(opened: Opened, names: readonly GroupSum[]): OpenedGroups {
	const { outputs, deviation, contributors } = opened;
	const noise = Math.max(...names.map(deviation)) / STEPS;
	const isOpen = (group: number) => (outputs.shown ?? outputs.enough)?.[group] !== 0n;
	const value = (name: GroupSum, group: number) => {
		const fine = outputs[fineName(name)];
		if (fine !== undefined) return Number(fine[group]) / STEPS / FINE_STEPS;
		return Number(outputs[name]![group]) / (outputs.enough !== undefined && name === "records" ? 1 : STEPS);
	};
	const isImprecise = (group: number) => {
		const records = value("records", group);
		const squares = value("squares", group) - value("deviations", group) ** 2 / records;
		const isFine = fineName("squares") in outputs;
		const error = isFine ? (2 * contributors) / STEPS / FINE_STEPS + records * 2 ** -51 : records / STEPS / 4;
		return isOpen(group) && records > 1 && squares < MIN_PRECISE * error;
	};
	return {
		// Intervals are those of the noise alone. They are computed anew for stored results, which must not change.
		law: { ...gaussianLaw(noise, 0), valueRounding: 0 },
		isOpen,
		value,
		closedWarning:
			outputs.enough?.some((bit, group) => bit === 1n && !isOpen(group)) === true && CLOSED_GROUP,
		precisionWarning: (column) =>
			noise === 0 && outputs.records!.some((_, group) => isImprecise(group)) && nearlyConstant(column),
	};
}

const CLOSED_GROUP: AnswerWarning = {
	code: "mpc.closed_group",
	message:
		"Some groups with enough records are hidden too, because subtracting the other groups from a total or a margin would reveal the small ones. Use wider bins, or list the groups that you need least at the end.",
};

function nearlyConstant(column: string): AnswerWarning {
	return {
		code: "mpc.wide_bounds",
		message: `A variance of ${column} is too small to resolve within its bounds. Unless the values are constant, narrow the bounds, and check that they contain the values.`,
	};
}

/**
 * Returns an exact value as a number and a noised one with its uncertainty; null for the mean or variance of
 * no records.
 */
export function told(estimate: Estimate): number | Estimate | null {
	if (Number.isNaN(estimate.value)) return null;
	return estimate.standardError === 0 ? estimate.value : estimate;
}
