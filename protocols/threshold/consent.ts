/**
 * Decides when a holder needs its own organization's approval before it deals its share. A quorum changes the charter,
 * so a quorum below the threshold could otherwise get the key by lowering the threshold or admitting holders. A
 * resharing needs t dealers, and thereby t approvals.
 */
import { quorum } from "../decision/index.ts";
import { type ChangeRequest, type Charter, type CharterChain, electorateOf } from "../federation/index.ts";
import type { KnownEpoch } from "./epoch.ts";
import { type KeyPlan, thresholdOf } from "./plan.ts";

/** A request that is in the chain, with the version that it changed. */
export interface AppliedRequest {
	readonly request: ChangeRequest;
	readonly before: Charter;
}

/** Returns the requests that a holder of the latest epoch must have approved before it deals for the plan. */
export function requestsNeedingConsent(
	chain: CharterChain,
	{ keyset }: Pick<KnownEpoch, "keyset">,
	plan: KeyPlan,
): AppliedRequest[] {
	if (!plan.passesOn) return [];

	const isLowered = plan.threshold < keyset.threshold;
	const applied = [
		...(isLowered ? expulsionsBehind(chain, keyset) : []),
		...appliedBetween(chain, keyset.charterVersion, plan.charterVersion),
	];
	// One small quorum discredits the later ones too, which may consist of the members that it admitted.
	if (applied.every(({ before }) => quorum(electorateOf(before)) >= keyset.threshold)) return [];

	// Changes can prepare a lower threshold that only a departure brings about, so each of them counts.
	if (isLowered) return applied.filter(affectsThreshold);

	const [first, last] = [keyset, plan].map(({ charterVersion }) => chain.at(charterVersion) as Charter);
	const newHolders = electorateOf(last!).members.filter((peer) => !keyset.holders.includes(peer));
	// A renewal without consent would put such an amendment out of sight before the departure comes.
	const isPrepared = preparesLowerThreshold(first!.rules, last!.rules);
	return applied.filter((one) => {
		const { change, author } = one.request;
		if (change.kind === "rules") return isPrepared && affectsThreshold(one);
		return (change.kind === "join" || change.kind === "succeed") && newHolders.includes(author);
	});
}

/** Returns the requests other than departures that led from one version to a later one. */
function appliedBetween(chain: CharterChain, first: number, last: number): AppliedRequest[] {
	return chain.links
		.slice(first, last)
		.flatMap(({ charter }) =>
			charter.changes.map((request) => ({ request, before: chain.at(charter.version - 1) as Charter })),
		)
		.filter(({ request }) => request.change.kind !== "leave");
}

/**
 * Returns the expulsions since the threshold got its present value. Each was reshared at once, to void the expelled share,
 * but has brought a lower threshold nearer.
 */
function expulsionsBehind(
	chain: CharterChain,
	{ charterVersion, threshold }: KnownEpoch["keyset"],
): AppliedRequest[] {
	let first = charterVersion;
	while (first > 1 && thresholdOf(chain.at(first - 1) as Charter) === threshold) first--;
	return appliedBetween(chain, first, charterVersion).filter(
		({ request }) => request.change.kind === "expel",
	);
}

function preparesLowerThreshold(before: Charter["rules"], after: Charter["rules"]): boolean {
	const [old = 0, stated = 0] = [before, after].map(({ thresholdKey }) => thresholdKey?.threshold);
	return stated < old || after.assumedCorruptFraction > before.assumedCorruptFraction;
}

function affectsThreshold({ request: { change }, before: { rules } }: AppliedRequest): boolean {
	return (
		change.kind !== "rules" ||
		change.rules.thresholdKey?.threshold !== rules.thresholdKey?.threshold ||
		change.rules.assumedCorruptFraction !== rules.assumedCorruptFraction
	);
}
