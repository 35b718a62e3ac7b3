/**
 * Compares a job with the members' published schemas. The result is only advice, because a member that lies about its
 * schema must not be able to stop a submission.
 */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { OfferList } from "#protocols/offers/offerList.ts";
import { unfitFor } from "#src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { RegisteredSchema } from "#src/data/schema.ts";
import { schemaDifferences } from "#src/data/schemaDifferences.ts";
import { unitMismatch } from "#src/jobs/keys/unitRules.ts";
import type { SchemaFit } from "../../api/data/offers.ts";
import { listAskedMembers, listBystanders } from "../admission/recipient.ts";
import { countNeededToStart } from "../admission/selection.ts";

type Fit = Pick<SchemaFit["members"][number], "fit" | "message" | "differences">;

const NOT_NEEDED: Fit = { fit: "not_needed", message: "contributes no records" };

interface Proposed {
	readonly spec: ResolvedSpecification;
	readonly charter: Charter;
	readonly submitter: PeerId;
}

interface Known {
	/** The submitter's dataset, whether it is published or not. */
	readonly own: { readonly description: RegisteredSchema; readonly columns: readonly string[] } | undefined;
	readonly offersOf: (peer: PeerId) => OfferList | undefined;
}

export function schemaFitOf(job: Proposed, known: Known): SchemaFit {
	const { spec, charter, submitter } = job;
	const bystanders = listBystanders(spec, charter);
	const members = charter.members.map(({ peer, organization }) => ({
		peer,
		organization,
		self: peer === submitter,
		...(bystanders.includes(peer) ? NOT_NEEDED : fitOf(peer, job, known)),
	}));
	const needed = countNeededToStart(spec, charter);
	const asked = members.filter(({ peer }) => peer !== spec.recipient && !bystanders.includes(peer));
	return { members, needed, ...outlookOf(asked, needed, namedParties(spec)) };
}

/** Whether a job cannot run without its submitter. Unlike the fit, this depends on no other member's word. */
export function dependsOnSubmitter(job: Proposed): boolean {
	const { spec, charter, submitter } = job;
	if (spec.recipient !== undefined || traitsOf(spec).needsSubmitter) return true;
	if (countNeededToStart(spec, charter) >= listAskedMembers(spec, charter).length) return true;

	const { to: recipients = [] } = (spec as { results?: { to?: readonly string[] } }).results ?? {};
	return [...namedParties(spec), ...recipients].includes(submitter);
}

function fitOf(peer: PeerId, { spec, submitter }: Proposed, { own, offersOf }: Known): Fit {
	const { set, description: expected } = spec.data;
	const { bringsRecords, alignment, promise } = traitsOf(spec);
	if (bringsRecords?.(peer) === false) return NOT_NEEDED;
	const submitted = peer === submitter;
	const description = submitted ? own?.description : offersOf(peer)?.get(set);
	if (description === undefined)
		return submitted
			? { fit: "differs", message: `has no dataset named ${set}` }
			: withoutOffer(offersOf(peer), set);
	// Sizes and file headers are not published, so assume a size that every job accepts, and the submitter's header.
	const assumed = { trainingRows: alignment?.fewest ?? 0, heldOutRows: 0, columns: own?.columns ?? [] };
	const unfit = unfitFor(spec, { ...assumed, description, submitted, peer });
	const reason = unfit?.reason ?? unitMismatch(promise, set, description);
	if (reason === undefined) return { fit: "matches", message: "has a matching schema" };
	const differs = { fit: "differs", message: `would refuse: ${reason}` } as const;
	if (unfit?.code !== "policy.other_description" || expected === undefined) return differs;
	return { ...differs, differences: schemaDifferences(registeredSchemaOf(expected), description) };
}

function withoutOffer(offers: OfferList | undefined, set: string): Fit {
	if (offers === undefined)
		return {
			fit: "unknown",
			message: "has sent no valid list of schemas; it may be offline or run another version",
		};
	return {
		fit: "unpublished",
		message:
			offers.size === 0 ? "publishes no schemas, which is optional" : `has published no dataset named ${set}`,
	};
}

/** The members that `data.from` lists. The job cannot run without any of them. */
function namedParties({ data }: ResolvedSpecification): readonly unknown[] {
	return "from" in data && Array.isArray(data.from) ? data.from : [];
}

function outlookOf(
	members: SchemaFit["members"],
	needed: number,
	parties: readonly unknown[],
): Pick<SchemaFit, "enough" | "summary"> {
	const fitting = members.filter(({ fit }) => fit === "matches" || fit === "not_needed");
	const open = members.filter(({ fit }) => fit === "unpublished" || fit === "unknown");
	const isParty = ({ peer }: { readonly peer: string }) => parties.includes(peer);
	const need = `The job needs at least ${needed} of ${members.length} members`;
	const count = `${need}, and is known to fit the schemas of ${fitting.length}.`;
	if (members.some((member) => member.fit === "differs" && isParty(member)))
		return { enough: "no", summary: "The job does not fit the schema of a member required by data.from." };
	if (fitting.length + open.length < needed)
		return { enough: "no", summary: `${count} Too few remain for it to start.` };
	if (fitting.length < needed || open.some(isParty)) {
		const isUncontested = fitting.length + open.length === members.length;
		const known = isUncontested ? `${need}, and no mismatch is known.` : count;
		return {
			enough: "unknown",
			summary: `${known} Members whose schemas are not known check the job when they receive it.`,
		};
	}
	return {
		enough: "yes",
		summary: `${count} That is enough, if their sizes, policies and budgets allow it.`,
	};
}
