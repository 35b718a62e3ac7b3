/** The members on another protocol version. No link to them opens, so they count as members that do not answer. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { thresholdOf } from "#protocols/threshold/plan.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Network } from "../../network/port.ts";
import { buildText } from "../../network/upgrades.ts";
import { listAskedMembers, listBystanders } from "./recipient.ts";
import { countNeededToStart } from "./selection.ts";

type Known = Pick<Network, "versions">;

interface OutdatedMember {
	readonly peer: PeerId;
	/** A sentence that says who must upgrade, and why. */
	readonly message: string;
}

/** Returns the job's members whose last hello stated another protocol version. */
export function outdatedMembers(
	spec: Specification,
	charter: Charter,
	{ versions }: Known,
): OutdatedMember[] {
	const { members } = charter;
	const bystanders = listBystanders(spec, charter);
	return members.flatMap(({ peer }) => {
		if (bystanders.includes(peer)) return [];
		const release = versions?.of(peer) ?? {};
		if (release.upgrade === undefined) return [];

		const { who, to } = release.upgrade;
		const needs =
			who === "self"
				? `cannot take part until this node upgrades to ${to}`
				: `must upgrade to ${to} to take part`;
		return [{ peer, message: `${distinctName(members, peer)} ${needs}: it runs ${buildText(release)}.` }];
	});
}

/**
 * Returns the notices for the submitter of a job that can start without its outdated members.
 * @throws AlthingError `job.upgrade_needed` if it cannot
 */
export function requireEnoughUpgraded(spec: Specification, charter: Charter, network: Known): string[] {
	const outdated = outdatedMembers(spec, charter, network);
	if (outdated.length === 0) return [];
	const messages = outdated.map(({ message }) => message);
	const able = listAskedMembers(spec, charter).length - outdated.length;
	const needed = Math.max(
		countNeededToStart(spec, charter),
		// An absent member gives no share of the job's beacon.
		thresholdOf(charter),
	);
	if (able >= needed) return messages.map((message) => `${message} The job can start without that member.`);
	const count = `The job needs ${needed} members, and only ${able} can run it.`;
	throw new AlthingError("job.upgrade_needed", [count, ...messages].join(" "), {
		peers: outdated.map(({ peer }) => peer),
	});
}
