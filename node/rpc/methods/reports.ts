/** The method that makes reports for privacy officers and auditors. */
import { statusRequest } from "../../api/compliance/controls.ts";
import { fileChoice, reportFile } from "../../compliance/reporting/reports.ts";
import { defineMethod } from "../registry.ts";

export const reportMethods = [
	defineMethod({
		name: "compliance.report",
		summary: "Controls and registers as a file: HTML, PDF, JSON, OSCAL, DPV or CSV",
		roles: ["privacy_officer", "auditor"],
		params: statusRequest
			.extend(fileChoice.shape)
			.refine(({ format, table }) => table === undefined || format === "csv", {
				path: ["table"],
				error: "is for the format csv alone",
			}),
		result: reportFile,
		errors: [
			"compliance.scope_not_found",
			"compliance.bad_period",
			"compliance.empty_period",
			"compliance.entries_not_found",
			"compliance.report_too_large",
		],
		timeoutMs: 600_000,
		handler: async (context, { format, table, logSize, ...asked }) => {
			const { auditProofs, controls, reports } = context.services;
			// Both enter what they find, so that the report rests on the node as it is now.
			await auditProofs.verify();
			const { scope, integrity } = await (await controls()).status(asked, context);
			return reports.make({ laws: asked.laws, scope, integrity, format, table, logSize }, context);
		},
	}),
] as const;
