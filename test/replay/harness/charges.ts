/**
 * Compares a node's charges with what its jobs release. Gaussian mechanisms compose as in privacyLoss.ts.
 */
import { z } from "zod";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import type { Distances } from "./distances.ts";
import type { Tape } from "./tape.ts";

/** The facts of the audit entry `budget.charged`. */
export const chargeSchema = z.object({ partition: z.string(), event: z.custom<PrivacyEvent>() });
export type Charge = z.infer<typeof chargeSchema> & { readonly job?: string | undefined };

const PARTITIONS = ["train", "heldOut"];

/** Of the audit's own floating-point arithmetic. */
const ROUNDING = 1e-9;

/**
 * Checks a job per organization. One record may move its inputs by twice the declared sensitivity, so each partition must
 * be charged for that.
 * @param steps the sensitivities by which the audit lets an input of this node move
 */
export function undercharges(tape: Tape, node: number, charges: readonly Charge[], steps: number): string[] {
	const allowed = steps * Math.sqrt(declaredMuSquared(tape, node));

	return PARTITIONS.flatMap((name) => {
		const charged = addCharges(charges, name);
		if (allowed <= charged * (1 + ROUNDING)) return [];
		return [`a record in "${name}" can lose ${(allowed / charged).toFixed(3)} times what is charged`];
	});
}

/** Checks a measured privacy loss against the partition that was charged less. The ratio is the loss over that charge. */
export function compareCharges(mu: number, charges: readonly Charge[]): Distances {
	if (mu === 0) return { largestRatio: 0, violations: ["no input of the last job moves"] };
	const ratio = mu / Math.min(...PARTITIONS.map((name) => addCharges(charges, name)));
	return {
		largestRatio: ratio,
		violations:
			ratio <= 1 + ROUNDING ? [] : [`the privacy loss is ${ratio.toFixed(3)} times what is charged`],
	};
}

/** Returns the mu of a partition's charges together. */
function addCharges(charges: readonly Charge[], name: string): number {
	const events = charges.filter(({ partition }) => partition === name).map(({ event }) => event);
	return Math.sqrt(muSquared({ kind: "composed", events }));
}

/** Counts the noise shares of all nodes, which gives the lowest loss that a charge could be for. */
function declaredMuSquared({ calls }: Tape, node: number): number {
	const pools = new Map<string, number>();
	for (const [index, { mechanism }] of (calls.get(node) ?? []).entries()) {
		const { name, pool = `call ${index}`, sensitivity, parameter, isShare } = mechanism;
		pools.set(`${name}/${pool}`, (sensitivity / parameter) ** 2 / (isShare ? calls.size : 1));
	}
	return [...pools.values()].reduce((sum, term) => sum + term, 0);
}

function muSquared(event: PrivacyEvent): number {
	if (event.kind === "gaussian") return event.noiseMultiplier ** -2;
	if (event.kind === "selfComposed") return event.count * muSquared(event.event);
	if (event.kind === "composed") return event.events.reduce((sum, inner) => sum + muSquared(inner), 0);
	throw new Error(`The audit cannot check a ${event.kind} charge.`);
}
