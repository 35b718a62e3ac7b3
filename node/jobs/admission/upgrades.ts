/**
 * The members whose builds cannot run a job. They count as members that do not answer. What members announce also chooses
 * some defaults of a new job. ARCHITECTURE.md lists what a false hello can change.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Charter, listMembersWithRecords } from "#protocols/federation/index.ts";
import { thresholdOf } from "#protocols/threshold/plan.ts";
import { lackedBy } from "#protocols/version.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import { capabilitiesOf, techniqueOf } from "#src/catalog/techniques.ts";
import { JOB_CAPABILITIES, type JobCapability } from "#src/jobs/capabilities.ts";
import { NO_RECIPIENT } from "#src/jobs/keys/recipientKey.ts";
import type { Specification } from "#src/jobs/specification.ts";
import type { Network, PeerRelease } from "../../network/port.ts";
import { buildText } from "../../network/upgrades.ts";
import { listAskedMembers, listBystanders } from "./recipient.ts";
import { countNeededToStart } from "./selection.ts";

type Known = Pick<Network, "versions">;

interface OutdatedMember {
	readonly peer: PeerId;
	/** A sentence that says who must upgrade, and why. */
	readonly message: string;
	/** Empty if the member has no protocol version in common with this node. */
	readonly lacks: readonly JobCapability[];
}

/** Returns the needed capabilities that a peer lacks. A peer that has sent no hello is given the benefit of the doubt. */
export function knownToLack(
	release: PeerRelease | undefined,
	needs: readonly JobCapability[],
): JobCapability[] {
	return release?.capabilities === undefined ? [] : lackedBy(release, needs);
}

/** Returns the members that are known to lack a capability of the job, or a protocol version in common with this node. */
export function outdatedMembers(
	spec: Specification,
	charter: Charter,
	{ versions }: Known,
): OutdatedMember[] {
	const { members } = charter;
	const needs = capabilitiesOf(spec);
	const bystanders = listBystanders(spec, charter);
	return members.flatMap(({ peer }) => {
		if (bystanders.includes(peer)) return [];
		const release = versions?.of(peer) ?? {};
		const { upgrade } = release;
		// Without a common version, capabilities make no difference, and the peer's refusal does not list them.
		const lacks = upgrade ? [] : knownToLack(release, needs);
		if (!upgrade && lacks.length === 0) return [];
		const who =
			upgrade?.who === "self" ? "cannot take part until this node upgrades" : "must upgrade to take part";
		const what = upgrade
			? "this node's protocol version"
			: lacks.map((name) => JOB_CAPABILITIES[name].what).join(" or ");
		const message = `${distinctName(members, peer)} ${who}: its ${buildText(release)} does not support ${what}.`;
		return [{ peer, lacks, message }];
	});
}

/** Returns the test of whether no member with records is known to lack a capability. */
export function supportAmong(charter: Charter, { versions }: Known): (capability: JobCapability) => boolean {
	const members = listMembersWithRecords(charter);
	return (capability) =>
		members.every(({ peer }) => knownToLack(versions?.of(peer), [capability]).length === 0);
}

/** Returns the notices for the submitter of a job that has older guards because of what members announce. */
export function olderGuardNotices(spec: Specification, charter: Charter, { versions }: Known): string[] {
	const older = techniqueOf(spec).olderGuards?.(spec);
	if (older === undefined) return [];

	const { capability, loss, remedy } = older;
	const names = listMembersWithRecords(charter)
		.filter(({ peer }) => knownToLack(versions?.of(peer), [capability]).length > 0)
		.map(({ peer }) => distinctName(charter.members, peer));
	return [
		loss,
		`The newest disclosure guards need the capability \`${capability}\`, which ${names.join(", ")} did not announce. To require them, ${remedy}.`,
	];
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
		// A member that cannot read the job never learns of its start, and so gives no share of its beacon.
		thresholdOf(charter),
	);
	if (able >= needed) return messages.map((message) => `${message} The job can start without that member.`);
	const count = `The job needs ${needed} members, and only ${able} can run it.`;
	const linkable = outdated.filter(({ lacks }) => lacks.length > 0);
	const ways = able + linkable.length >= needed ? avoidance(spec, linkable) : [];
	throw new AlthingError("job.upgrade_needed", [count, ...messages, ...ways].join(" "), {
		peers: outdated.map(({ peer }) => peer),
	});
}

function avoidance({ recipient, ...unnamed }: Specification, outdated: readonly OutdatedMember[]): string[] {
	const lacked = [...new Set(outdated.flatMap(({ lacks }) => lacks))];
	if (recipient !== undefined && !capabilitiesOf(unnamed).some((name) => lacked.includes(name)))
		return [
			`This organization has no dataset named ${unnamed.data.set}, and the members that need an upgrade cannot send it the result. To run the job for the other members only, add \`recipient: ${NO_RECIPIENT}\` to the job file.`,
		];

	const features = lacked.map((name) => JOB_CAPABILITIES[name]);
	const ways = features.flatMap((feature) => ("avoid" in feature ? [feature.avoid] : []));
	return ways.length === features.length ? [`To run it before then, ${ways.join(" and ")}.`] : [];
}
