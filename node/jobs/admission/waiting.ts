/** Whom a job's start waits for: the defaults, and what the submitting node checks. */

import { AlthingError } from "#crypto/error.ts";
import type { JobAgreementOptions } from "#protocols/agreement/index.ts";
import { type Charter, memberOf } from "#protocols/federation/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { expiryMsOf } from "#src/jobs/keys/waitingKeys.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Network } from "../../network/port.ts";
import { outdatedMembers } from "./upgrades.ts";

/** How a job file does without a member. */
export const CHANGE_WAIT_FOR = "name the other members in waitFor";

/** Without the key, a query or a study waits for the members that are still deciding, because none can join it later. */
export function waitForOf(spec: Specification): JobAgreementOptions["waitFor"] {
	const { fixedSet, isQuery, sums } = traitsOf(spec);
	return spec.waitFor ?? (fixedSet || (isQuery && sums !== "none") ? "connected" : "quorum");
}

/** Writes the charter's defaults into a new job that states none of its own. */
export function withJobDefaults(spec: Specification, { rules }: Charter): Specification {
	const { waitFor = rules.jobDefaults?.waitFor, expires = rules.jobDefaults?.expires } = spec;
	return { ...spec, ...(waitFor && { waitFor }), ...(expires && { expires }) };
}

/**
 * Refuses a new job that would wait in vain.
 * @throws AlthingError `job.invalid`, `job.upgrade_needed`
 */
export function requireWaitable(
	spec: Specification,
	charter: Charter,
	network: Pick<Network, "versions">,
): void {
	const now = new Date();
	if ((expiryMsOf(spec.expires, now.toISOString()) ?? Number.POSITIVE_INFINITY) <= now.getTime())
		throw new AlthingError(
			"job.invalid",
			`expires is ${spec.expires}, which has passed. Give a later date, or a time span such as 14d.`,
			{ key: "expires" },
		);

	const named = Array.isArray(spec.waitFor) ? spec.waitFor : [];
	const stranger = named.find((peer) => memberOf(charter, peer) === undefined);
	if (stranger !== undefined)
		throw new AlthingError(
			"job.invalid",
			`waitFor names ${stranger}, which is not a member. Use a name from \`althing peers\`.`,
			{ key: "waitFor" },
		);

	if (spec.recipient !== undefined && named.includes(spec.recipient))
		throw new AlthingError(
			"job.invalid",
			`waitFor names this organization, which has no dataset named ${spec.data.set} and so takes no part. Remove it from the list.`,
			{ key: "waitFor" },
		);

	const outdated = outdatedMembers(spec, charter, network).filter(
		({ peer }) => spec.waitFor === "all" || named.includes(peer),
	);
	if (outdated.length === 0) return;
	const messages = outdated.map(({ message }) => message).join(" ");
	throw new AlthingError(
		"job.upgrade_needed",
		`The job would wait for a member on another version. ${messages} Submit the job after the upgrade. If the federation's rules let it run without that member, you can instead ${CHANGE_WAIT_FOR}.`,
		{ key: "waitFor", peers: outdated.map(({ peer }) => peer) },
	);
}
