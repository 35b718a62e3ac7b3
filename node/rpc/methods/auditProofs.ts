/** Methods that produce verifiable evidence from the audit log. */
import { z } from "zod";
import { checkpointView, verificationView, witnessingView } from "../../api/compliance/auditProofs.ts";
import { checkView } from "../../api/compliance/automaticChecks.ts";
import { defineMethod } from "../registry.ts";

const roles = ["privacy_officer", "auditor"] as const;
const index = z.int().min(0);
const end = z.int().min(1).describe("The index after the last entry");
const whose = z.strictObject({
	member: z.string().max(256).optional().describe("An organization name or peer ID. Default: this node"),
});
const isRange = ({ from, to = Infinity }: { from: number; to?: number | undefined }) => from < to;
const notRange = { path: ["to"], message: "must be greater than `from`" };

export const auditProofMethods = [
	defineMethod({
		name: "audit.checkpoint",
		summary:
			"Get a cosigned checkpoint of this node's log, or the latest checkpoint that it witnessed for a member",
		roles,
		params: whose,
		result: checkpointView,
		errors: ["audit.log_not_found", "audit.ambiguous"],
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.policy",
		summary: "Get the public keys of a log and its witnesses, and the required number of cosignatures",
		roles,
		params: whose,
		result: z.object({
			policy: z.string().describe("The witness policy, in the format of c2sp.org/tlog-policy"),
		}),
		errors: ["audit.log_not_found", "audit.ambiguous", "audit.not_ready"],
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.witnesses",
		summary: "Show how much of each member's log is cosigned, and any alarms with their evidence",
		roles,
		params: z.strictObject({}),
		result: witnessingView,
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.export",
		summary:
			"Get the header of an audit bundle for offline verification; append the lines from `audit.leaves`",
		roles,
		params: z
			.strictObject({
				from: index.default(0),
				to: end.optional(),
				knownSizes: z
					.array(z.int().min(1))
					.max(64)
					.default([])
					.describe("Sizes of checkpoints that the auditor already holds"),
			})
			.refine(isRange, notRange),
		result: z.object({ header: z.string(), to: end, checkpoint: checkpointView }),
		errors: ["audit.not_found", "audit.unsigned"],
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.leaves",
		summary: "Get entries exactly as they were hashed, one per line, about 4 MiB per call",
		roles,
		params: z.strictObject({ from: index, to: end }).refine(isRange, notRange),
		result: z.object({
			lines: z.string(),
			next: index.describe("Pass as `from` in the next call, until it equals `to`"),
		}),
		errors: ["audit.not_found"],
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.prove",
		summary: "Get an inclusion proof for one entry, without revealing the others",
		roles,
		params: z.strictObject({ index }),
		result: z.object({
			proof: z.string().describe("The inclusion proof, in the format of c2sp.org/tlog-proof"),
			checkpoint: checkpointView,
		}),
		errors: ["audit.not_found", "audit.unsigned"],
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.verify",
		summary: "Rehash the stored log and compare it with every checkpoint",
		roles,
		params: z.strictObject({}),
		result: verificationView,
		service: "auditProofs",
	}),
	defineMethod({
		name: "audit.checks",
		summary: "Show whether each of the node's automatic checks can run, and how far a running one has read",
		roles,
		params: z.strictObject({}),
		result: z.object({ checks: z.array(checkView) }),
		service: "auditProofs",
		resultKey: "checks",
	}),
] as const;
