/** Compliance controls. */

import { z } from "zod";
import { LAWS } from "#src/audit/declarations/laws.ts";
import { agreementSchema, documentSchema } from "#src/audit/declarations/organization.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import type { Assessment, AttestationResult } from "#src/compliance/assessment.ts";
import { scope } from "#src/compliance/assessmentSchema.ts";
import type { CallContext } from "../call.ts";
import { RECORD_KINDS } from "./recordKinds.ts";

export const name = z.string().min(1).max(256);
const text = z.string();
const time = z.iso.datetime();
const index = z.int().min(0);

export const statusRequest = scope.extend({
	laws: z
		.array(z.enum(LAWS))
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
