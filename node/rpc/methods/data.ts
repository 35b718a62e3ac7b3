/** Methods about this organization's data sets. */
import { z } from "zod";
import { statedFormatsSchema } from "../../../src/data/features/columnFormat.ts";
import { dataset, datasetDetail, jsonObject, shortName } from "../../api/common.ts";
import { withRoundedCounts } from "../exactValues.ts";
import { defineMethod } from "../registry.ts";

const named = z.strictObject({ name: shortName });

export const dataMethods = [
	defineMethod({
		name: "data.add",
		summary: "Register a file as a data set, described by a catalog name or an inline description",
		// Names a path the daemon will read: the operator alone.
		roles: [],
		params: z.strictObject({
			name: shortName,
			/** Absolute: the daemon's working directory is not the caller's. Or an address: postgres://, https://, s3://. */
			path: z
				.string()
				.max(4096)
				.regex(/^(?:\/|[a-z][a-z0-9]*:\/\/)/, "must be an absolute path or an address"),
			description: z.union([shortName, jsonObject]),
			/** Read it in passes whatever its size. */
			stream: z.boolean().optional(),
			/** Postgres: the table or view, with its schema unless that is `public`. */
			table: z.string().min(1).max(256).optional(),
			/** Absolute path of a file with credentials, which only the daemon's user may read. */
			credentials: z.string().max(4096).startsWith("/", "must be an absolute path").optional(),
			/** Decimal mark of all columns. */
			decimal: statedFormatsSchema.shape.decimal,
			/** Records that it has at most, as others may learn of it; default: its size, rounded up to two digits. */
			capacity: z.int().min(1).optional(),
			/** It is de-identified by HIPAA's safe harbor; jobs that compare its keys say what that means for them. */
			safeHarbor: z.boolean().optional(),
			/** Register it although its values do not look like what the description says. */
			accept: z.boolean().optional(),
			/** Use this dataset's budget, whatever overlap is detected; its own name for a separate budget. */
			budgetOf: shortName.optional(),
			/** Why `budgetOf` is right, for the audit log. */
			reason: z.string().min(1).max(256).optional(),
			// New fields go last: R programs may pass these by position.
			/** Excel workbook: the sheet to read, required if several hold data. */
			sheet: z.string().min(1).max(256).optional(),
			/** `dateFormat` and `missingValues` for all columns, and under `formats` all three keys for single ones. */
			...statedFormatsSchema.omit({ decimal: true }).shape,
		}),
		result: datasetDetail,
		errors: [
			"data.exists",
			"data.unreadable",
			"data.bad_description",
			"data.unknown_description",
			"data.cannot_stream",
			"data.bad_address",
			"data.wrong_format",
			"data.choose_sheet",
			"data.past_limit",
			"data.no_header",
			"data.wrong_columns",
			"data.not_numeric",
			"data.unlikely_values",
			"data.ambiguous_numbers",
			"data.ambiguous_dates",
			"data.bad_format",
			"data.over_capacity",
			"data.several_budgets",
			"data.bad_budget_choice",
		],
		timeoutMs: 120_000,
		handler: (context, params) => context.services.data.add(params, context),
	}),
	defineMethod({
		name: "data.list",
		summary: "List this organization's data sets",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ datasets: z.array(dataset) }),
		handler: async (context) => ({ datasets: await context.services.data.list(context) }),
		forDataScientists: ({ datasets }) => ({ datasets: datasets.map(withRoundedCounts) }),
	}),
	defineMethod({
		name: "data.show",
		summary: "Show a data set: its columns, size and the jobs that use it",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: named,
		result: datasetDetail,
		errors: ["data.not_found"],
		handler: (context, params) => context.services.data.show(params, context),
		forDataScientists: withRoundedCounts,
	}),
	defineMethod({
		name: "data.remove",
		summary: "Forget a data set; the file and the record of its spent budget stay",
		roles: [],
		params: named,
		result: z.object({}),
		errors: ["data.not_found"],
		handler: async (context, params) => {
			await context.services.data.remove(params, context);
			return {};
		},
	}),
] as const;
