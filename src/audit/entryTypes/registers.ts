/**
 * Entries behind the compliance registers: processing statements, data subject requests, model lineage,
 * erasure and reports.
 */
import { z } from "zod";
import { LAWS, REQUEST_OUTCOMES, RIGHTS } from "../declarations/laws.ts";
import { statementSchema } from "../declarations/statement.ts";
import { count, digest, label } from "./facts.ts";

/** A random value chosen by the node, so that it reveals nothing about the person. */
const reference = label;
const day = z.iso.date();

export const registerEntries = {
	"processing.stated": statementSchema.describe(
		"The purpose, legal basis, categories and retention of a dataset were stated. Replaces the previous statement.",
	),
	"request.received": z
		.object({ reference, law: z.enum(LAWS), right: z.enum(RIGHTS), receivedOn: day, dueOn: day })
		.describe("A data subject request was received."),
	"request.extended": z.object({ reference, dueOn: day }).describe("The deadline of a request was extended."),
	"request.closed": z
		.object({ reference, outcome: z.enum(REQUEST_OUTCOMES) })
		.describe("A request was answered."),
	"model.continued": z.object({ start: digest }).describe("A job starts from the model with this hash."),
	"model.recorded": z
		.object({ hash: digest, rounds: count })
		.describe("A job's model after this many rounds, identified by the hash on its model card."),
	"erasure.ordered": z
		.object({ reference: reference.optional() })
		.describe("A dataset was withdrawn. Models trained on it so far are to be replaced."),
	"erasure.retraining_requested": z
		.object({ tokenId: label, start: digest.optional() })
		.describe("A caller asked to retrain a job, and the policy requires a second person's approval."),
	"erasure.retraining_approved": z
		.object({ tokenId: label, requestedBy: label, start: digest.optional() })
		.describe("A second person approved the retraining of a job."),
	"erasure.retraining": z
		.object({ replaces: label })
		.describe("A job was proposed that repeats another without the withdrawn records."),
	"report.made": z
		.object({
			laws: z.array(z.enum(LAWS)),
			format: label,
			logSize: count,
			sha256: digest,
			/** The digest of its results without prose (src/compliance/reporting/results.ts). Absent in earlier entries. */
			resultsSha256: digest.optional(),
			/** Only releases up to 0.5.0 logged it. */
			wording: count.optional(),
		})
		.describe("A compliance report on the first entries of this log was generated for a caller."),
};
