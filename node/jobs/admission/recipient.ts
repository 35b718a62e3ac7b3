/**
 * Members without records: those that the charter marks, and a job's recipient, which is a submitter that only receives the
 * result. The other members agree on a job and run it as if these did not exist, except that they still assume as many
 * corrupt members as the whole federation may have. Two quorums of the smaller electorate thus share an honest member.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Electorate } from "#protocols/decision/index.ts";
import {
	type Charter,
	corruptionOf,
	isWithoutRecords,
	listMembersWithoutRecords,
	memberOf,
} from "#protocols/federation/index.ts";
import { techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { NO_RECIPIENT } from "#src/jobs/keys/recipientKey.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { PLAIN_ROUNDS } from "#src/jobs/traits.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import type { JobSpec } from "#src/techniques/training/job/jobSchema.ts";
import { formatUnmarkCommand } from "../../federation/rules/marking.ts";

type Named = Pick<Specification, "recipient">;

/**
 * Returns the members that are asked to take part in a job: all but its recipient and those that the charter marks. A marked
 * member is still asked if it can compute under MPC without records.
 */
export function listAskedMembers(spec: Specification, charter: Charter): PeerId[] {
	const unasked = new Set([spec.recipient, ...listBystanders(spec, charter)]);
	return charter.members.flatMap(({ peer }) => (unasked.has(peer) ? [] : peer));
}

/** Returns the marked members that have no role in a job. They are not told of it. */
export function listBystanders(spec: Specification, charter: Charter): PeerId[] {
	return listMembersWithoutRecords(charter).flatMap(({ peer }) => (hasRole(peer, spec) ? [] : peer));
}

/** Returns the members that a job's views list: those that are asked, and its recipient. */
export function listJobMembers({
	spec,
	charter,
}: {
	readonly spec: Specification;
	readonly charter: Charter;
}): Charter["members"] {
	const bystanders = listBystanders(spec, charter);
	return charter.members.filter(({ peer }) => !bystanders.includes(peer));
}

/** Whether a member without records receives the result of a job or computes it. Merely accepting the job is not a role. */
function hasRole(peer: PeerId, spec: Specification): boolean {
	return peer === spec.recipient || (traitsOf(spec).othersCompute === true && !needsRecordsOf(peer, spec));
}

function needsRecordsOf(peer: PeerId, spec: Specification): boolean {
	return traitsOf(spec).bringsRecords?.(peer) ?? true;
}

/** Returns why a member must not take part in a job, if this charter marks it and it has no role without records. */
export function refuseMarkedMember(
	spec: Specification,
	charter: Charter,
	peer: PeerId,
): AlthingError | undefined {
	if (techniqueOf(spec).alone || !listBystanders(spec, charter).includes(peer)) return undefined;
	const { organization } = memberOf(charter, peer)!;
	const message = needsRecordsOf(peer, spec)
		? `The job needs records of ${organization}, which the charter marks as a member without records. Have a member with records submit a job that does not need them, or remove the mark with ${formatUnmarkCommand(organization)}.`
		: `The charter marks ${organization} as a member without records, so it has no part in this job. Have one of the members in data.from submit it.`;
	return new AlthingError("job.needs_records", message, { rule: "membersWithoutRecords" });
}

/**
 * Refuses a job that names a marked member as one that has records or must answer.
 * @throws AlthingError `job.invalid`
 */
export function requireNoneNamed(spec: Specification, charter: Charter): void {
	const { from = [] } = spec.data as { readonly from?: readonly string[] };
	const { to = [] } = (spec as { readonly results?: { readonly to?: readonly string[] } }).results ?? {};
	const lists = {
		"data.from": from,
		"data.at": Object.keys(traitsOf(spec).choices?.at ?? {}),
		"results.to": to,
		waitFor: Array.isArray(spec.waitFor) ? spec.waitFor : [],
	};
	for (const peer of listBystanders(spec, charter)) {
		const [key] = Object.entries(lists).find(([, named]) => named.includes(peer)) ?? [];
		if (key === undefined) continue;
		const canReceive = key === "results.to" && traitsOf(spec).othersCompute;
		const remedy = canReceive ? "List the members with records in data.from." : "Remove it from the list.";
		throw new AlthingError(
			"job.invalid",
			`${key} names ${memberOf(charter, peer)!.organization}, which the charter marks as a member without records. ${remedy}`,
			{ key },
		);
	}
}

/** Returns the members that decide on a job's start. */
export function deriveStartElectorate(spec: Specification, charter: Charter): Electorate {
	return { members: listAskedMembers(spec, charter), corruption: corruptionOf(charter) };
}

/**
 * Names this node as the recipient of a new job if it lacks the job's dataset. Any other name is removed.
 * @param spec resolved
 */
export function withRecipient(spec: Specification, self: PeerId, hasDataset: boolean): Specification {
	const { recipient, ...unnamed } = spec;
	const { bringsRecords, needsSubmitter } = traitsOf(unnamed);
	// MPC, PSI and homomorphic jobs say who has records with `data.from`.
	const hasOwnRules = bringsRecords !== undefined || needsSubmitter || techniqueOf(spec).alone;
	if (hasDataset || hasOwnRules || recipient === NO_RECIPIENT)
		return recipient === undefined ? spec : unnamed;
	return { ...unnamed, recipient: self };
}

/** @throws AlthingError `job.needs_records` if the job has a recipient, and its result cannot be delivered to one */
export function requireDeliverable(spec: Specification, charter: Charter): void {
	const feature = spec.recipient === undefined ? undefined : findUndeliverableFeature(spec);
	if (feature === undefined) return;
	if (isWithoutRecords(charter, spec.recipient!))
		throw new AlthingError(
			"job.needs_records",
			`The charter marks the submitter as a member without records, which cannot receive the result of a job with ${feature}. Remove that feature, or have a member with records submit the job.`,
			{ key: "data.set" },
		);
	throw new AlthingError(
		"job.needs_records",
		`The submitter has no dataset named ${spec.data.set}, and a member without records cannot receive the result of a job with ${feature}. Remove that feature, register the dataset, or have a member with records submit the job. To run it for the other members only, add \`recipient: ${NO_RECIPIENT}\` to the job file.`,
		{ key: "data.set" },
	);
}

function findUndeliverableFeature(spec: Specification): string | undefined {
	const { run, personalizes } = traitsOf(spec);
	const { model, training } = spec as Partial<Pick<JobSpec, "model" | "training">>;
	if (run === "gossip") return "gossip (training.schedule)";
	if (run !== PLAIN_ROUNDS.run) return "rounds under MPC";
	if (model?.kind === "trainer") return "a custom trainer";
	if (personalizes) return "personalization";
	if ((training?.keep ?? training?.patience) !== undefined)
		return "checkpoints (training.keep, training.patience)";
	if (readProposal(spec) !== undefined) return "a request for files (takesFile, followedBy)";
	return undefined;
}

/**
 * A submitter that could name another member would choose whom to leave out, and could subtract the results of two jobs.
 * @throws AlthingError `job.invalid`
 */
export function requireOwnRecipient({ recipient }: Named, submitter: PeerId): void {
	if (recipient === undefined || recipient === submitter) return;
	throw new AlthingError("job.invalid", "A job's recipient must be its submitter.", { key: "recipient" });
}
