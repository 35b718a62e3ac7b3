/** The warning for a stored job that cost this node more than its stated epsilon. Releases up to 0.5.0 allowed that. */
import type { ChargeView } from "./charges.ts";
import { isStanding } from "./settlement.ts";

/** Allows for the different grids that calibration and reporting use. */
const TOLERANCE = 1.001;

/** Returns the warning, or undefined if the job is within its epsilon or states none. */
export function excessNotice(epsilonSpent: number, statedEpsilon: number | undefined): string | undefined {
	if (statedEpsilon === undefined || epsilonSpent <= statedEpsilon * TOLERANCE) return undefined;
	return `This job has cost epsilon ${Number(epsilonSpent.toPrecision(4))} at this node, more than the ${statedEpsilon} it states. A contribution was charged again after a restart or a lost round, and nothing proves that the first was never released. Report the higher value; it may exceed policy.maximumEpsilon.`;
}

/** A cheap precheck: only a job with a held or standing charge can exceed its plan. */
export function mayExceed(charges: readonly ChargeView[]): boolean {
	return charges.some((charge) => charge.state === "held" || isStanding(charge));
}
