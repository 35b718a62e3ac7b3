/** Methods that make evidence of the audit log. */
import { z } from "zod";
import { checkpointView, verificationView, witnessingView } from "../../api/compliance/auditProofs.ts";
import { defineMethod } from "../registry.ts";

const roles = ["privacy_officer", "auditor"] as const;
const index = z.int().min(0);
const end = z.int().min(1).describe("Index after the last entry");
const whose = z.strictObject({
	member: z.string().max(256).optional().describe("An organization or a peer id; default this node"),
});
const isRange = ({ from, to = Infinity }: { from: number; to?: number | undefined }) => from < to;
const notRange = { path: ["to"], message: "must be above `from`" };

export const auditProofMethods = [
	defineMethod({
		name: "audit.checkpoint",
		summary: "A cosigned checkpoint of this node's log, or the last of a member's log that it has witnessed",
		roles,
		params: whose,
		result: checkpointView,
		errors: ["audit.log_not_found", "audit.ambiguous"],
		handler: ({ services }, params) => services.auditProofs.checkpoint(params),
	}),
	defineMethod({
		name: "audit.policy",
		summary: "The keys of a log and of its witnesses, and how many must cosign",
		roles,
		params: whose,
		result: z.object({ policy: z.string().describe("c2sp.org/tlog-policy") }),
		errors: ["audit.log_not_found", "audit.ambiguous", "audit.not_ready"],
		handler: ({ services }, params) => services.auditProofs.policy(params),
	}),
	defineMethod({
		name: "audit.witnesses",
		summary: "How far each member's log is cosigned, and alarms with their evidence",
		roles,
		params: z.strictObject({}),
		result: witnessingView,
		handler: ({ services }) => services.auditProofs.witnesses(),
	}),
	defineMethod({
		name: "audit.export",
		summary: "The header of a bundle that verifies offline; the lines of `audit.leaves` follow it",
		roles,
		params: z
			.strictObject({
				from: index.default(0),
				to: end.optional(),
				knownSizes: z
					.array(z.int().min(1))
					.max(64)
					.default([])
					.describe("Of checkpoints that the auditor holds"),
			})
			.refine(isRange, notRange),
		result: z.object({ header: z.string(), to: end, checkpoint: checkpointView }),
		errors: ["audit.not_found", "audit.unsigned"],
		handler: (context, params) => context.services.auditProofs.export(params, context),
	}),
	defineMethod({
		name: "audit.leaves",
		summary: "Entries as they were hashed, one on each line, about 4 MiB at a time",
		roles,
		params: z.strictObject({ from: index, to: end }).refine(isRange, notRange),
		result: z.object({ lines: z.string(), next: index.describe("Ask again from here, until it is `to`") }),
		errors: ["audit.not_found"],
		handler: ({ services }, params) => services.auditProofs.leaves(params),
	}),
	defineMethod({
		name: "audit.prove",
		summary: "Prove one entry to somebody who may not see the others",
		roles,
		params: z.strictObject({ index }),
		result: z.object({ proof: z.string().describe("c2sp.org/tlog-proof"), checkpoint: checkpointView }),
		errors: ["audit.not_found", "audit.unsigned"],
		handler: ({ services }, params) => services.auditProofs.prove(params),
	}),
	defineMethod({
		name: "audit.verify",
		summary: "Hash the stored log again, and compare it with every checkpoint",
		roles,
		params: z.strictObject({}),
		result: verificationView,
		timeoutMs: 140_000,
		handler: ({ services }) => services.auditProofs.verify(),
	}),
] as const;
