/** The method that generates compliance reports. */
import { statusRequest } from "../../api/compliance/controls.ts";
import { fileChoice, reportFile } from "../../api/compliance/reports.ts";
import { defineMethod } from "../registry.ts";

export const reportMethods = [
	defineMethod({
		name: "compliance.report",
		summary: "Generate a report of controls and registers as HTML, PDF, JSON, OSCAL, DPV or CSV",
		roles: ["privacy_officer", "auditor"],
		params: statusRequest
			.extend(fileChoice.shape)
			.refine(({ format, table }) => table === undefined || format === "csv", {
				path: ["table"],
				error: "is allowed only with the format csv",
			}),
		result: reportFile,
		errors: [
			"compliance.scope_not_found",
			"compliance.bad_period",
			"compliance.empty_period",
			"compliance.entries_not_found",
			"compliance.report_too_large",
		],
		handler: async (context, { format, table, logSize, ...asked }) => {
			const { auditProofs, controls, reports } = context.services;
			// Both calls write their findings to the audit log, so the report reflects the node's current state.
			await auditProofs.verify();
			const { scope, integrity } = await (await controls()).status(asked, context);
			return reports.make({ laws: asked.laws, scope, integrity, format, table, logSize }, context);
		},
	}),
] as const;
