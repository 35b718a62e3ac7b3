/** Compliance controls. src/compliance/assessment.ts documents the fields of an assessment. */

import { z } from "zod";
import { CONTROL_STATES, LAWS } from "#src/audit/declarations/laws.ts";
import { agreementSchema, documentSchema } from "#src/audit/declarations/organization.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import type { Assessment, AttestationResult, EntryRange } from "#src/compliance/assessment.ts";
import type { CallContext } from "../call.ts";
import { RECORD_KINDS } from "./recordKinds.ts";

export const name = z.string().min(1).max(256);
const text = z.string();
const time = z.iso.datetime();
const index = z.int().min(0);
const law = z.enum(LAWS);
const state = z.enum(CONTROL_STATES);
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();

const scope = z.strictObject({ job: name, account: name, federation: name, from: time, to: time }).partial();

export const statusRequest = scope.extend({
	laws: z
		.array(law)
		.min(1)
		.max(LAWS.length)
		.default([...LAWS]),
});
export const liveStatusRequest = statusRequest.extend({
	observe: z
		.boolean()
		.optional()
		.describe("If false, reuse recent observations of files and peers instead of making new ones."),
});
export const attestRequest = z.strictObject({
	attestation: name,
	role: name,
	...documentSchema.shape,
	expiresAt: time.optional(),
});
export const agreementRequest = z.strictObject({ member: name, ...agreementSchema.shape });
export const reviewRequest = z.strictObject({ through: index, ...documentSchema.shape });
export const recordsRequest = z.strictObject({
	kind: z.enum(RECORD_KINDS),
	/** A job ID or a prefix of one. */
	job: name.optional(),
	/** The `next` value of the previous page. */
	after: name.optional(),
	limit: z.int().min(1).max(1000).default(200),
});

export const declared = z.object({ entry: index });
const signed = declared.extend({ by: text, at: time });

export const attestationView = z.object({
	id: text,
	statement: text,
	role: text,
	standing: z.enum(["valid", "missing", "expired", "withdrawn"]),
	filed: signed.extend({ role: text, expiresAt: time, ...documentSchema.shape }).optional(),
});

/** An array instead of a tuple, because the generated clients have no tuple type. */
const entryRange = z.array(index).length(2) as unknown as z.ZodType<EntryRange, EntryRange>;

const checkView = z.object({
	id: text,
	evidence: text,
	method: z.enum(["EXAMINE", "TEST"]),
	text,
	outcome: z.enum(["passed", "failed", "no_evidence"]),
	finding: text,
	label: text,
	remedy: text.optional(),
	entries: listOf(entryRange),
});

const controlView = z.object({
	id: text,
	law,
	title: text,
	references: listOf(z.object({ instrument: text, provision: text })),
	requirement: text,
	appliesWhen: text.optional(),
	notes: text.optional(),
	state,
	checks: listOf(checkView),
	attestations: listOf(attestationView),
	exclusion: signed.extend({ reason: text }).optional(),
});

export const assessmentView = z.object({
	scope,
	asOf: time.nullable(),
	logSize: index,
	integrity: z.union([
		z.object({ verified: z.literal(true) }),
		z.object({ verified: z.literal(false), problem: text }),
	]),
	organization: z.object({ name: text, country: text, roles: listOf(text), contact: text }).optional(),
	exactJobs: listOf(z.object({ job: text, approvedBy: text.nullable(), text })),
	laws: listOf(
		z.object({
			law,
			title: text,
			catalogVersion: text,
			lawStatus: text,
			counts: z.record(state, index),
			result: text,
			controls: listOf(controlView),
		}),
	),
});

export const recordPage = z.object({
	/** The stored records, which the node has validated against their schemas. */
	records: z.array(z.looseObject({ id: text })),
	/** The cursor for the next page. Absent on the last page. */
	next: text.optional(),
});

type Call = Pick<CallContext, "caller" | "signal">;
type Declared = z.infer<typeof declared>;

/** Assesses compliance controls, and records declarations in the audit log. */
export interface ControlService {
	status(params: z.infer<typeof liveStatusRequest>, call: Call): Promise<Assessment>;
	attest(params: z.infer<typeof attestRequest>, call: Call): Promise<AttestationResult>;
	withdraw(params: { attestation: string }, call: Call): Promise<AttestationResult>;
	profile(facts: FactsOf<"compliance.profile">, call: Call): Promise<Declared>;
	applicability(facts: FactsOf<"compliance.applicability">, call: Call): Promise<Declared>;
	agreement(params: z.infer<typeof agreementRequest>, call: Call): Promise<Declared>;
	review(facts: FactsOf<"compliance.reviewed">, call: Call): Promise<Declared>;
	records(params: z.infer<typeof recordsRequest>): Promise<z.infer<typeof recordPage>>;
}
