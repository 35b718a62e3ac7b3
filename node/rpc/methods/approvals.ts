/** The `approval.*` methods. Only the roles that approve a job can grant or revoke a standing approval. */
import { z } from "zod";
import { approvalChoices, approvalDetail, approvalRequest, approvalView } from "../../api/jobs/approvals.ts";
import { defineMethod } from "../registry.ts";

const one = z.strictObject({ approval: z.string().min(4).max(64) });

export const approvalMethods = [
	defineMethod({
		name: "approval.grant",
		summary: "Approve a project's jobs in advance, and accept those of them that are waiting",
		roles: ["privacy_officer"],
		params: approvalRequest,
		result: approvalDetail,
		errors: ["approval.invalid", "data.not_found", "federation.not_member", "federation.ambiguous_member"],
		service: "approvals",
	}),
	defineMethod({
		name: "approval.list",
		summary: "List standing approvals, with what each has used and has left",
		roles: ["privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ approvals: z.array(approvalView) }),
		service: "approvals",
		resultKey: "approvals",
	}),
	defineMethod({
		name: "approval.show",
		summary: "Show a standing approval and the jobs that were accepted under it",
		roles: ["privacy_officer", "auditor"],
		params: one,
		result: approvalDetail,
		errors: ["approval.not_found"],
		service: "approvals",
	}),
	defineMethod({
		name: "approval.revoke",
		summary: "Revoke a standing approval, and withdraw from its unfinished jobs",
		roles: ["privacy_officer"],
		params: one,
		result: approvalDetail,
		errors: ["approval.not_found"],
		service: "approvals",
	}),
	defineMethod({
		name: "approval.choices",
		summary:
			"List the choices for a standing approval, and draft an approval that covers jobs like a given one",
		roles: ["privacy_officer"],
		params: z.strictObject({ job: z.string().min(4).max(128).optional() }),
		result: approvalChoices,
		errors: ["approval.invalid", "job.not_found", "data.not_found", "federation.not_member"],
		service: "approvals",
	}),
] as const;
