/** Checks that charges are at least what the drawn noise costs. A plan proposes the charges, and need not be trusted. */
import { AlthingError } from "#crypto/error.ts";
import { composed, type Leaf, leavesOf, type PrivacyEvent } from "../accounting/events.ts";
import type { Cost } from "../budget/balances.ts";
import { PARTITIONS, type Partition } from "../budget/records.ts";
import { eventKey } from "../budget/spending.ts";
import { partitionsOf } from "../budget/units.ts";
import { type Draw, eventsIn, type Setting, SUMS, slackIn } from "./draws.ts";

/** Covers floating-point error between a plan's noise multiplier and the one that its sigma gives back. */
const TOLERANCE = 1 + 2 ** -36;

/** @throws AlthingError `privacy.unpaid`, also for an exact value where differential privacy is promised */
export function requireCovered(draws: readonly Draw[], costs: readonly Cost[], setting: Setting): void {
	const isExact = draws.length === 0 || draws.some(({ kind }) => kind === "exact");
	const isPaidIn = (partition: Partition) => {
		const charged = costs.flatMap((cost) => (partitionsOf(cost).includes(partition) ? cost.event : []));
		return SUMS.every((sum) => dominates(charged, eventsIn(partition, draws, setting, sum)));
	};
	const isCovered = (setting.promise === undefined || !isExact) && PARTITIONS.every(isPaidIn);
	if (isCovered) return;
	throw new AlthingError(
		"privacy.unpaid",
		"Nothing was released, because the result has less noise than its charge assumes. This is a bug in the technique; please report it.",
	);
}

/** Raises each partition's direct delta to the slack of the draws, if the plan allowed for less. */
export function withSlack<Charge extends Cost>(
	costs: readonly Charge[],
	draws: readonly Draw[],
	setting: Setting,
): Charge[] {
	const raised = [...costs];
	for (const partition of PARTITIONS) {
		const own = raised.filter((cost) => partitionsOf(cost).includes(partition));
		const allowed = own.reduce((sum, { extraDelta }) => sum + extraDelta, 0);
		const slack = slackIn(partition, draws, setting);
		const [first] = own;
		if (first !== undefined && allowed * TOLERANCE < slack)
			raised[raised.indexOf(first)] = { ...first, extraDelta: first.extraDelta + (slack - allowed) };
	}
	return raised;
}

/**
 * Gaussian mechanisms compose exactly, by adding 1 / z^2 (Dong, Roth, Su 2022, Cor. 3.3). Every other drawn mechanism needs
 * a charged one of its own that is at least as costly.
 */
export function dominates(charged: readonly PrivacyEvent[], drawn: readonly PrivacyEvent[]): boolean {
	const [paid, owed] = [leavesOf(composed(...charged), 1), leavesOf(composed(...drawn), 1)];
	if (!(precisionOf(owed) <= precisionOf(paid) * TOLERANCE)) return false;

	const unused = paid.map(({ event, count }) => ({ event, count }));
	return owed.every(({ event, count }) => {
		let missing = event.kind === "gaussian" ? 0 : count;
		for (const leaf of unused) {
			if (missing === 0) break;
			if (leaf.count === 0 || !costsAtLeast(leaf.event, event)) continue;
			const taken = Math.min(missing, leaf.count);
			leaf.count -= taken;
			missing -= taken;
		}
		return missing === 0;
	});
}

function precisionOf(leaves: readonly Leaf[]): number {
	return leaves.reduce(
		(sum, { event, count }) => (event.kind === "gaussian" ? sum + count / event.noiseMultiplier ** 2 : sum),
		0,
	);
}

function costsAtLeast(charged: PrivacyEvent, drawn: PrivacyEvent): boolean {
	const [paid, owed] = [sampledGaussian(charged), sampledGaussian(drawn)];
	if (paid === undefined || owed === undefined) return eventKey(charged) === eventKey(drawn);
	return (
		paid.sites >= owed.sites &&
		paid.samplingProbability >= owed.samplingProbability &&
		paid.noiseMultiplier <= owed.noiseMultiplier * TOLERANCE
	);
}

function sampledGaussian(event: PrivacyEvent) {
	if (event.kind === "binomialGaussian") return event;
	if (event.kind !== "poissonSampled" || event.event.kind !== "gaussian") return undefined;
	return { ...event.event, sites: 1, samplingProbability: event.samplingProbability };
}
