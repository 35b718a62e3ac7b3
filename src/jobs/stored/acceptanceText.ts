/** Up to version 0.5.0, some acceptances stated in their signed `reason` that they leave out deliveries. */

const WITHOUT_SPENT = ", without our oldest deliveries, whose budget is spent";

/** Returns a stored acceptance's reason, with that statement moved to the field that holds it today. */
export function readStoredReason(reason: string): { reason: string; omitsDeliveries?: true } {
	if (!reason.endsWith(WITHOUT_SPENT)) return { reason };
	return { reason: reason.slice(0, -WITHOUT_SPENT.length), omitsDeliveries: true };
}
