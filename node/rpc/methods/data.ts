/** The `data.*` methods: this organization's datasets. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { statementSchema } from "#src/audit/declarations/statement.ts";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { schemaSourcesSchema } from "#src/data/fieldSources.ts";
import {
	isRehearsalSchema,
	REHEARSAL_FEDERATION,
	rehearsalSchemaRefusal,
} from "#src/data/rehearsalSchema.ts";
import { absolutePath, jsonObject, shortName } from "../../api/common.ts";
import { dataset, datasetDetail } from "../../api/data/datasets.ts";
import { extended, extension } from "../../api/data/deliveries.ts";
import { describeHeldRecords } from "../../api/data/heldSchema.ts";
import { passView } from "../../api/data/passes.ts";
import { draftRequest, schemaDraft } from "../../api/data/schemaDraft.ts";
import { addCharterWarnings } from "../../data/charterWarnings.ts";
import {
	describeRecognized,
	explainRecognized,
	recognizeIgnoredPerson,
	withPerson,
} from "../../data/describing/personChoice.ts";
import { defineMethod } from "../registry.ts";
import { withPublicCounts, withPublicValues } from "../visibility/publicValues.ts";

/** A first pass can take hours. */
const DAY_MS = 86_400_000;

const named = z.strictObject({ name: shortName });

export const dataMethods = [
	defineMethod({
		name: "data.add",
		summary: "Register a dataset, with a schema from the catalog or an inline schema",
		// Admin only, because the caller chooses a path that the daemon reads.
		roles: [],
		params: z.strictObject({
			name: shortName,
			/**
			 * An absolute path, since the daemon has its own working directory, or a postgres://, https:// or s3://
			 * URL.
			 */
			path: z
				.string()
				.max(4096)
				.regex(/^(?:\/|[a-z][a-z0-9]*:\/\/)/, "must be an absolute path or an address"),
			/**
			 * The schema. Only a dataset at trainer://NAME needs none, and then has no label. Without `person`, an ignored
			 * column that is named like a person's identifier becomes the person. `person: false` protects single rows.
			 */
			description: z.union([shortName, jsonObject]).optional(),
			/** Streams the dataset regardless of its size. */
			stream: z.boolean().optional(),
			/** The PostgreSQL table or view, qualified with its schema unless that is `public`. */
			table: z.string().min(1).max(256).optional(),
			/** The absolute path of a credentials file that only the daemon's user can read. */
			credentials: absolutePath.optional(),
			/** The decimal mark for all columns. */
			decimal: statedFormatsSchema.shape.decimal,
			/**
			 * A public upper bound on the number of records. Defaults to the sum of the training and test sizes,
			 * each rounded up to two significant digits.
			 */
			capacity: z.int().min(1).optional(),
			/**
			 * Declares the data de-identified under HIPAA Safe Harbor. Jobs that match its keys show a notice about
			 * this.
			 */
			safeHarbor: z.boolean().optional(),
			accept: z
				.union([z.boolean(), z.literal("values")])
				.optional()
				.describe(
					"Register the dataset even if rows look like totals or notes, or values do not fit the schema. `values` accepts only the latter",
				),
			/**
			 * Uses the named dataset's budget, regardless of any detected overlap. The dataset's own name gives it
			 * a separate budget.
			 */
			budgetOf: shortName.optional(),
			/** The justification for `budgetOf`, recorded in the audit log. */
			reason: z.string().min(1).max(256).optional(),
			// New fields go last: R programs may pass these by position.
			/** The Excel sheet to read. Required if several sheets contain data. */
			sheet: z.string().min(1).max(256).optional(),
			/**
			 * `dateFormat` and `missingValues` apply to all columns. `formats` sets these and `decimal` per column.
			 */
			...statedFormatsSchema.omit({ decimal: true }).shape,
			/**
			 * Maps the source's own column names, units and codes to the schema, as a mapping file does. `formats` then
			 * takes the source's names.
			 */
			mapping: jsonObject.optional(),
			/** The purpose, legal basis and other fields of the record of processing, as for `processing.state`. */
			statement: statementSchema.optional(),
			/**
			 * Where each field of the schema comes from. By default, a field that was copied from a schema that this node
			 * measured keeps its source, and any other counts as declared.
			 */
			sources: schemaSourcesSchema.optional(),
			/**
			 * The number of training records of a Flower app or a FLARE script, which the node cannot count. The charter's
			 * minimum applies to it. It stays on this node.
			 */
			records: z.int().min(0).optional(),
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
			"data.choose_unit",
			"data.bad_folder",
			"data.past_limit",
			"data.no_header",
			"data.wrong_columns",
			"data.not_numeric",
			"data.unlikely_values",
			"data.not_records",
			"data.ambiguous_numbers",
			"data.ambiguous_dates",
			"data.bad_format",
			"data.bad_mapping",
			"data.over_capacity",
			"data.several_budgets",
			"data.bad_budget_choice",
			"data.rehearsal_schema",
		],
		timeoutMs: DAY_MS,
		handler: async (context, params) => {
			const { data, federation, node, offers } = context.services;
			const description = params.description ?? describeHeldRecords(params.name, params.path);
			if (description === undefined)
				throw new AlthingError("data.bad_description", "Pass the dataset's schema as `description`.");
			if (
				isRehearsalSchema(description) &&
				(await node.status(context)).federation?.name !== REHEARSAL_FEDERATION
			)
				throw rehearsalSchemaRefusal();

			// A schema that other members already use must stay as it is, or no job could run on it.
			const holders = (await offers.list({})).datasets.find(({ name }) => name === params.name)?.holders;
			const isShared = holders?.some(({ self, unit }) => !self && unit === "record");
			const person = isShared ? undefined : recognizeIgnoredPerson(description);
			const added = await data
				.add({ ...params, description: withPerson(description, person) }, context)
				.catch((error: unknown) => explainRecognized(error, person));
			const noted = person && { warnings: [describeRecognized(person), ...(added.warnings ?? [])] };
			return addCharterWarnings({ ...added, ...noted }, federation, context);
		},
	}),
	defineMethod({
		name: "data.draft",
		summary:
			"Draft a schema for data.add from a file's columns and your declarations, as `althing data describe` does; nothing is registered or spent",
		roles: [],
		params: draftRequest,
		result: schemaDraft,
		errors: [
			"data.unreadable",
			"data.choose_sheet",
			"data.past_limit",
			"usage.no_such_column",
			"usage.invalid",
			"train.no_column",
			"train.bad_declaration",
		],
		timeoutMs: DAY_MS,
		service: "trainings",
	}),
	defineMethod({
		name: "data.extend",
		summary: "Add a delivery to a dataset, or replace the files of deliveries",
		// Admin only, as `data.add` is.
		roles: [],
		params: extension,
		result: extended,
		errors: [
			"data.not_found",
			"data.cannot_extend",
			"data.nothing_new",
			"data.known_records",
			"data.not_disjoint",
			"data.no_delivery",
			"data.bad_mapping",
			"data.ambiguous_numbers",
			"data.ambiguous_dates",
			"data.changed",
			"data.unreadable",
			"data.wrong_columns",
			"data.unlikely_values",
			"data.not_records",
			"data.over_capacity",
			"data.needs_stream",
			"data.several_budgets",
			"budget.delegated",
		],
		timeoutMs: DAY_MS,
		service: "data",
	}),
	defineMethod({
		name: "data.list",
		summary: "List this organization's datasets",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ datasets: z.array(dataset) }),
		handler: async (context) => ({
			datasets: (await context.services.data.list(context)).map(withPublicCounts),
		}),
	}),
	defineMethod({
		name: "data.paths",
		summary:
			"List the files, folders and addresses that each dataset and its deliveries are read from, including a dataset that is still being registered",
		roles: [],
		params: z.strictObject({}),
		result: z.object({ datasets: z.array(z.object({ name: shortName, paths: z.array(z.string()) })) }),
		service: "data",
	}),
	defineMethod({
		name: "data.show",
		summary: "Show a dataset's columns, its size and the jobs that use it",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: named,
		result: datasetDetail,
		errors: ["data.not_found"],
		handler: async (context, params) => {
			const { data, federation, jointTrainings } = context.services;
			const findings = await jointTrainings.findings(params.name, context);
			const detail = await addCharterWarnings(await data.show(params, context), federation, context);
			return { ...withPublicCounts(detail), ...findings };
		},
	}),
	defineMethod({
		name: "data.remove",
		summary: "Unregister a dataset; the file and the record of its spent budget are kept",
		roles: [],
		params: named,
		result: z.object({}),
		errors: ["data.not_found"],
		service: "data",
	}),
	defineMethod({
		name: "data.passes",
		summary: "Show the progress of the running passes over folders",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ passes: z.array(passView) }),
		// The sizes of files depend on their records.
		handler: async (context) =>
			withPublicValues({ passes: context.services.passes.progress() }, { passes: [] }),
	}),
] as const;
