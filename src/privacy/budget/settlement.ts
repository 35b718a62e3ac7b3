/** Determines which charges a decided round finalizes or refunds. */
import type { ChargeView } from "./charges.ts";

/**
 * The ID suffix of a standing charge, such as that for correlated noise. It also pays for later rounds, so it
 * is not refunded if its own round releases nothing.
 */
export const STANDING = "/standing";

export function isStanding({ chargeId }: { readonly chargeId: string }): boolean {
	return chargeId.endsWith(STANDING);
}

/**
 * Returns the charges that paid for this node's contribution to a released sum: one per dataset and
 * partition, plus any standing charge. If a crash caused an attempt to be charged twice, the later charge is
 * the one that was sent. The earlier one stays held and is wasted.
 * @param charges the round's charges, oldest first
 * @param attempt the attempt whose sum was released; if unknown, the latest live charge is used
 */
export function chargesReleased(
	charges: readonly ChargeView[],
	attempt: number | undefined,
): readonly ChargeView[] {
	const released = new Map<string, ChargeView>();
	const settled = new Set<string>();
	for (const charge of charges) {
		const part = partOf(charge);
		if (charge.state === "released") settled.add(part);
		else if (charge.liveAttempts.some((live) => attempt === undefined || live === attempt))
			released.set(part, charge);
	}
	return [...released].filter(([part]) => !settled.has(part)).map(([, charge]) => charge);
}

/** Returns the charges to refund for an attempt whose inputs were never unmasked. */
export function chargesToRefund(charges: readonly ChargeView[], attempt: number): readonly ChargeView[] {
	return charges.filter(
		(charge) => charge.state === "held" && charge.liveAttempts.includes(attempt) && !isStanding(charge),
	);
}

/**
 * Names the unit that a round is charged for once: a partition of a dataset, with standing charges counted
 * separately.
 */
export function partOf(charge: ChargeView): string {
	return `${charge.dataset} (${charge.partition}${isStanding(charge) ? ", standing" : ""})`;
}
