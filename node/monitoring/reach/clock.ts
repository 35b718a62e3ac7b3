/** Compares this machine's clock with the members'. */
import type { DoctorReport } from "../../api/operations/node.ts";
import { findMedianOffset } from "../../federation/memberClocks.ts";
import type { LinkFailure } from "../../network/port.ts";
import { CLOCK_DRIFT_MS } from "../resources.ts";

const SYNCHRONIZE =
	"synchronize this machine's clock with NTP, because budget renewal, budget expiry and invitations depend on it";

/**
 * Returns how many seconds this machine's clock is ahead of the members' median, since any one of them may be wrong.
 * Returns undefined if no member answered, or if the difference is too small to matter.
 * @param aheadSeconds how far each member's clock is ahead of this machine's
 */
export function findSkewSeconds(aheadSeconds: readonly number[]): number | undefined {
	const median = findMedianOffset(aheadSeconds);
	return Math.abs(median) * 1000 < CLOCK_DRIFT_MS ? undefined : -Math.round(median);
}

/** @param aheadSeconds how far each member's clock is ahead of this machine's */
export function clockChecks(aheadSeconds: readonly number[]): DoctorReport["checks"] {
	if (aheadSeconds.length === 0) return [];
	const name = "members' clocks";
	const compared = `the clocks of ${aheadSeconds.length} other members`;
	const skewSeconds = findSkewSeconds(aheadSeconds);
	if (skewSeconds !== undefined)
		return [
			{ name, state: "warning", detail: `${describeSkew(skewSeconds)} ${compared}`, remedy: SYNCHRONIZE },
		];

	const close = aheadSeconds.map(Math.abs).filter((seconds) => seconds * 1000 < CLOCK_DRIFT_MS);
	const within = `within ${Math.round(Math.max(...close)) + 1} s of`;
	const share = close.length < aheadSeconds.length ? ` ${close.length} of` : "";
	return [{ name, state: "ok", detail: `${within}${share} ${compared}` }];
}

/** Names the clock as the obstacle if a certificate that was refused for its dates is valid at the members' time. */
export function blameClock(
	failure: LinkFailure,
	skewSeconds: number | undefined,
	nowMs: number,
): LinkFailure {
	const { code, validFrom = "", validTo = "" } = failure.obstacle;
	if (skewSeconds === undefined || (code !== "certificate_expired" && code !== "certificate_not_yet_valid"))
		return failure;
	const isValidAt = (timeMs: number) => Date.parse(validFrom) <= timeMs && timeMs <= Date.parse(validTo);
	// If the dates hold at both times, another certificate of the chain was refused.
	if (!isValidAt(nowMs - skewSeconds * 1000) || isValidAt(nowMs)) return failure;
	return {
		...failure,
		obstacle: { ...failure.obstacle, code: "clock", skewSeconds },
		reason: `the certificate is valid at the members' time, but this machine's clock is ${describeSkew(skewSeconds)} theirs`,
		advice: "Synchronize this machine's clock with NTP.",
	};
}

function describeSkew(skewSeconds: number): string {
	return `${Math.abs(skewSeconds)} s ${skewSeconds > 0 ? "ahead of" : "behind"}`;
}
