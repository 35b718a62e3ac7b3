/**
 * Jobs whose submitter has no records and only receives the result. The other members agree on such a job and run it as if
 * the submitter did not exist, except that they still assume as many corrupt members as the whole federation may have.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Electorate } from "../../../protocols/decision/index.ts";
import { type Charter, corruptionOf } from "../../../protocols/federation/index.ts";
import { capabilitiesOf, techniqueOf, traitsOf } from "../../../src/catalog/techniques.ts";
import { NO_RECIPIENT } from "../../../src/jobs/keys/recipientKey.ts";
import type { Specification } from "../../../src/jobs/specification.ts";
import { PLAIN_ROUNDS } from "../../../src/jobs/traits.ts";
import { readProposal } from "../../../src/techniques/queries/proposal.ts";

type Named = Pick<Specification, "recipient">;

/** Returns the members that are asked to take part in a job: all but its recipient. */
export function listAskedMembers({ recipient }: Named, { members }: Pick<Charter, "members">): PeerId[] {
	return members.flatMap(({ peer }) => (peer === recipient ? [] : peer));
}

/** Returns the members that decide on a job's start. */
export function deriveStartElectorate(spec: Named, charter: Charter): Electorate {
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
export function requireDeliverable(spec: Specification): void {
	const feature = spec.recipient === undefined ? undefined : findUndeliverableFeature(spec);
	if (feature === undefined) return;
	throw new AlthingError(
		"job.needs_records",
		`The submitter has no dataset named ${spec.data.set}, and a member without records cannot receive the result of a job with ${feature}. Leave that out, register the dataset, or have a member with records submit the job. To run it for the other members only, add \`recipient: ${NO_RECIPIENT}\` to the job file.`,
		{ key: "data.set" },
	);
}

function findUndeliverableFeature(spec: Specification): string | undefined {
	const { run, cohortSize, personalizes } = traitsOf(spec);
	const { model } = spec as { readonly model?: { readonly kind?: string } };
	if (run === "gossip") return "gossip (training.schedule)";
	if (run !== PLAIN_ROUNDS.run) return "rounds under MPC";
	if (cohortSize !== undefined) return "a cohort tree (aggregation.cohortSize)";
	if (model?.kind === "trainer") return "a custom trainer";
	if (personalizes) return "personalization";
	if (capabilitiesOf(spec).includes("checkpoints")) return "checkpoints (training.keep, training.patience)";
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
