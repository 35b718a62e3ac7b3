/** Warnings about limits that use reaches: a dataset's yearly quotas and deliveries, and a member's open proposals. */
import { MAX_DELIVERIES } from "#src/privacy/budget/records.ts";
import type { Expiry } from "../../api/operations/expiries.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { keysPerYearOf } from "../../jobs/admission/keyQuota.ts";
import { MAX_AT_ONCE } from "../../jobs/admission/proposalLimits.ts";
import type { OpenProposal } from "../../jobs/knownJobs.ts";

/** The share of a limit from which the node warns. */
export const LOW_SHARE = 0.8;

export interface DatasetUse {
	readonly name: string;
	/** Within 365 days, as are the keys. */
	readonly exactResults: number;
	readonly keysQueried: number;
	/** The number of its last delivery, or of its budget's delivery accounts if that is larger. */
	readonly deliveries: number;
}

export function lowLimits(
	{ name, exactResults, keysQueried, deliveries }: DatasetUse,
	policy: Parameters<typeof keysPerYearOf>[0],
): Expiry[] {
	const found: Expiry[] = [];
	const raise = (key: string) =>
		`if your organization allows more, raise policy.${key} in node.yaml and ${RESTART_THE_NODE}`;
	if (isLow(exactResults, policy.exactResultsPerYear))
		found.push({
			rule: "quota.low",
			name: `exact results of ${name}`,
			detail: `${exactResults} of ${policy.exactResultsPerYear} within a year. Further jobs without differential privacy are refused`,
			remedy: raise("exactResultsPerYear"),
		});
	if (isLow(keysQueried, keysPerYearOf(policy)))
		found.push({
			rule: "quota.low",
			name: `queried keys of ${name}`,
			detail: `${keysQueried} of ${keysPerYearOf(policy)} within a year. Further ones wait for a person`,
			remedy: raise("keysQueriedPerYear"),
		});
	if (isLow(deliveries, MAX_DELIVERIES))
		found.push({
			rule: "deliveries.many",
			name: `deliveries of ${name}`,
			detail: `${deliveries} of at most ${MAX_DELIVERIES}`,
			remedy: "register further records as a new dataset, with `althing data add`",
		});
	return found;
}

export function crowdingMembers(
	proposals: readonly OpenProposal[],
	nameOf: (peer: OpenProposal["submitter"]) => string,
): Expiry[] {
	return [...Map.groupBy(proposals, ({ submitter }) => submitter)]
		.filter(([, { length }]) => isLow(length, MAX_AT_ONCE))
		.map(([peer, { length }]) => ({
			rule: "proposals.many",
			name: `proposals of ${nameOf(peer)}`,
			detail: `${length} have not started. From ${MAX_AT_ONCE}, a node takes no more from that member`,
			remedy:
				"decide on those in `althing inbox`, and have the submitter abort those that it no longer needs",
		}));
}

function isLow(used: number, limit: number): boolean {
	return used > 0 && used >= LOW_SHARE * limit;
}
