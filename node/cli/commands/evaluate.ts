/** `althing model evaluate`: evaluates a model on a file, on the local test set or across the federation. */

import { existsSync } from "node:fs";
import { type Command, InvalidArgumentError, Option } from "commander";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { evaluationResult } from "../../../src/techniques/evaluation/presentation.ts";
import type { LocalEvaluationRequest } from "../../api/jobs/evaluation.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { parseInteger, parsePositive, sitesPerPersonOption } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { jobIdOf, namedModels } from "../common/names.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { FORMAT_KEYS, spellFlag, withInputOptions } from "../data/formatOptions.ts";
import { withPassProgress } from "../data/passProgress.ts";
import { registeredSchema } from "../data/registeredSchema.ts";
import { answeredJob } from "../jobs/answeredJob.ts";
import { type BoundOptions, classColumnsOf, dimensionOf, unitKeysOf } from "../jobs/queryArguments.ts";
import { jobResultText, resultText } from "../jobs/resultText.ts";
import { warnAboutModel } from "../models/modelWarnings.ts";
import type { FileOptions } from "../models/predictions.ts";
import { chooseFit, createAnalysisOption, createHorizonsOption } from "./predict.ts";

/** Matches the node's own timeout for this method. */
const LONGEST_PASS_MS = 3_600_000;

interface EvaluateOptions extends BoundOptions, FileOptions {
	readonly analysis?: string;
	readonly data?: string;
	readonly allRecords?: boolean;
	readonly horizons?: number[];
	readonly thresholds?: number[];
	readonly by?: string;
	readonly where?: string;
	readonly against?: string;
	readonly againstColumn?: string;
	readonly personal?: boolean;
	readonly federation?: boolean;
	readonly sites?: boolean;
	readonly epsilon?: number;
	readonly delta?: number;
	readonly maximumRecords?: number;
	readonly timeout?: number;
}

export function registerEvaluate(model: Command, bind: Bind): void {
	bind<EvaluateOptions>(
		withInputOptions(
			model
				.command("evaluate <job>")
				.description(
					"evaluate a model on a file or on this node's test set, or on all test sets with differential privacy",
				)
				.addOption(createAnalysisOption())
				.option(
					"--data <file-or-set>",
					"evaluate on every row of this file, or on the test set of this dataset",
				)
				.option("--all-records", "evaluate on every record of the dataset, as on a file")
				.addOption(createHorizonsOption())
				.option(
					"--thresholds <probabilities>",
					"for a classifier on a file: the thresholds to tabulate, such as 0.05,0.1",
					parseThresholds,
				)
				.option(
					"--by <groups>",
					"compare up to 64 groups: column, column=value,value,... or column:edge,edge,...",
				)
				.option("--where <condition>", "SQL condition that narrows the model's cohort")
				.option(
					"--against <job>",
					"compare with this job's model or, with `own`, with one fitted to your own records without privacy",
				)
				.addOption(
					new Option(
						"--against-column <name>",
						"compare with the scores of your current model, from this column",
					).conflicts(["against", "federation"]),
				)
				.addOption(
					new Option("--personal", "evaluate this organization's personalized model").conflicts("federation"),
				)
				.option("--federation", "evaluate on all members' test sets and charge their budgets")
				.option("--sites", "compare organizations; all of them learn each one's noisy metrics")
				.option("--epsilon <epsilon>", "epsilon to spend on the metrics", parsePositive)
				.option("--delta <delta>", "delta to spend on the metrics, e.g. 1e-6", parsePositive)
				.option(
					"--rows-per-person <count>",
					"average at most this many rows of each person (default: 1024)",
					parseInteger,
				)
				.addOption(sitesPerPersonOption())
				.option(
					"--maximum-records <count>",
					"public bound on one organization's test records (default: the largest public size)",
					parseInteger,
				)
				.option(
					"--timeout <seconds>",
					"stop waiting for the federation after this long, with exit code 7",
					parsePositive,
				),
		),
		async (session, [named = ""], given) => {
			const job =
				given.analysis === undefined ? named : await chooseFit(await session.client(), named, given.analysis);
			const against =
				given.against === OWN_MODEL
					? OWN_MODEL
					: given.against && (await jobIdOf(session, given.against, { list: namedModels }));
			const options = against ? { ...given, against } : given;
			const isFile = await namesFile(session, options.data);
			if (isFile || options.allRecords) return await onAllRows(session, job, options, isFile);
			requireNone(
				options,
				["horizons", "thresholds"],
				"applies only to a file in --data, or with --all-records",
			);
			requireNone(options, [...FORMAT_KEYS, "sheet", "mapping"], "applies only to a file in --data");

			const evaluate = options.federation ? acrossFederation : here;
			return evaluate(session, job, options);
		},
	);
}

function parseThresholds(text: string): number[] {
	const thresholds = text.split(",").map(Number);
	if (thresholds.every((threshold) => threshold > 0 && threshold < 1)) return thresholds;
	throw new InvalidArgumentError(
		"It must be numbers between 0 and 1 with commas between them, such as 0.05,0.1.",
	);
}

/** A registered dataset takes precedence over a file of the same name, as it did before files were accepted. */
async function namesFile(session: Session, data: string | undefined): Promise<boolean> {
	if (data === undefined) return false;
	if (data === "-")
		throw new AlthingError(
			"usage.invalid",
			"The node reads the file itself, so it cannot come from standard input. Save it, and pass its path to --data.",
		);
	if (/[/\\]/.test(data)) return true;
	if (!existsSync(data)) return false;
	const { datasets } = await (await session.client()).call("data.list", {});
	return !datasets.some(({ name }) => name === data);
}

function requireNone(
	options: EvaluateOptions,
	keys: readonly (keyof EvaluateOptions)[],
	problem: string,
): void {
	const given = keys.find((key) => options[key] !== undefined);
	if (given !== undefined)
		throw new AlthingError("usage.invalid", `${spellFlag(given)} ${problem}. Leave it out.`);
}

async function onAllRows(
	session: Session,
	job: string,
	options: EvaluateOptions,
	isFile: boolean,
): Promise<Outcome> {
	requireNone(
		options,
		[
			"federation",
			"sites",
			"epsilon",
			"delta",
			"rowsPerPerson",
			"sitesPerPerson",
			"maximumRecords",
			"timeout",
		],
		"works on test sets, and cannot be used with a file or with --all-records",
	);
	if (!isFile) requireNone(options, [...FORMAT_KEYS, "sheet", "mapping"], "applies only to a file in --data");

	const { describeFile, formatValidation } = await import("../models/validation.ts");
	const { out } = session;
	const client = await session.client();
	const { dataset, by, where, against } = await questionOf(client, job, options);
	const { horizons, thresholds, personal, againstColumn } = options;
	const records = isFile
		? await describeFile(dataset!, options, () => modelSchema(client, job), out)
		: { dataset };
	const request = { job, ...records, by, where, horizons, thresholds, personal, against, againstColumn };
	const found = await client.call("model.validate", request, { timeoutMs: LONGEST_PASS_MS });

	warnAboutModel(out, found);
	warnAboutModel(out, found.against ?? {}, "--against");
	for (const { message } of found.warnings) out.note(`warning: ${printable(message)}`);
	out.result(found, () => formatValidation(found, out));
	return exitCodes.ok;
}

async function here(session: Session, job: string, options: EvaluateOptions): Promise<Outcome> {
	const { sites, epsilon, delta, maximumRecords, timeout, personal } = options;
	// A user who passes an epsilon must not mistake exact metrics for noisy ones.
	if ((sites ?? epsilon ?? delta ?? maximumRecords ?? timeout) !== undefined) {
		throw new AlthingError(
			"usage.invalid",
			"--sites, --epsilon, --delta, --maximum-records and --timeout require --federation. Without it, the metrics are exact.",
		);
	}
	if ((options.rowsPerPerson ?? options.sitesPerPerson) !== undefined) {
		throw new AlthingError(
			"usage.invalid",
			"--rows-per-person and --sites-per-person require --federation. Without it, each person counts once, with the mean of all their rows.",
		);
	}
	const client = await session.client();
	const question = {
		...(await questionOf(client, job, options)),
		personal,
		againstColumn: options.againstColumn,
	};
	const asked = client
		.call("model.evaluate", question, { timeoutMs: LONGEST_PASS_MS })
		.catch((error) => explainUnknownData(error, options))
		.catch(suggestFederation);
	const found = await withPassProgress(client, session.out, {}, asked);
	warnAboutModel(session.out, found);
	warnAboutModel(session.out, found.against ?? {}, "--against");

	const counted = found.unit === "person" ? "persons" : "records";
	if (found.released) {
		session.out.result(found, ({ model, records }) =>
			[
				resultText(evaluationResult(found, counted), session.out),
				`These are the metrics that the job released for model ${model}, on about ${records} test ${counted} of all its participants. Only an admin or a privacy officer gets exact metrics of this organization's records.`,
			].join("\n\n"),
		);
		return exitCodes.ok;
	}

	const weighting =
		found.unit === "person" ? " Each person counts once, with the mean of all their rows." : "";
	if (found.notes !== undefined) {
		session.out.result(found, ({ model, dataset, records, apparent, notes = [] }) =>
			[
				resultText(evaluationResult(found, counted), session.out),
				`${apparent ? "Apparent performance of model" : "Model"} ${model} on ${records} ${counted} of ${dataset}. These metrics are exact and not charged, so do not share them.`,
				...notes,
			].join("\n\n"),
		);
		return exitCodes.ok;
	}

	const { labelNamesOf } = await import("../../../src/data/schema.ts");
	const classes = found.measures.f1 === undefined ? [] : labelNamesOf((await modelSchema(client, job)).label);
	const positive = classes.length === 2 ? ` F1 is that of class "${printable(classes[1]!)}".` : "";
	const wider =
		options.data === undefined
			? ""
			: " If the model has seen none of its records, use them all with --all-records.";
	session.out.result(found, ({ model, dataset, records }) =>
		[
			resultText(evaluationResult(found, counted), session.out),
			`Model ${model} on ${records} test ${counted} of ${dataset}.${weighting}${positive} These metrics are exact and not charged, so do not share them.${wider}`,
		].join("\n\n"),
	);
	return exitCodes.ok;
}

/** Throws the error, and says that `--data` names no file either. */
function explainUnknownData(error: unknown, { data }: EvaluateOptions): never {
	if (data === undefined || !hasCode(error, "data.not_found")) throw error;
	throw new AlthingError(
		error.code,
		`${error.message}\nThere is no file of that name either. To evaluate on a file, pass its path to --data.`,
		error.facts,
		{ cause: error },
	);
}

/** Throws the error, with the alternative that is open to a data scientist. */
function suggestFederation(error: unknown): never {
	if (!hasCode(error, "rpc.forbidden") || error.facts.role !== "data_scientist") throw error;
	throw new AlthingError(
		error.code,
		"A data scientist may not see exact metrics. For noisy ones, which are charged to the budget, add `--federation --epsilon EPSILON --delta DELTA`. `althing model show` gives the metrics that the job has already released.",
		error.facts,
		{ cause: error },
	);
}

async function acrossFederation(session: Session, job: string, options: EvaluateOptions): Promise<Outcome> {
	const { epsilon, delta, sites, maximumRecords: maximumRecordsPerSite } = options;
	if (options.against === OWN_MODEL) {
		throw new AlthingError(
			"usage.invalid",
			"Your own model has no privacy and stays on this node, so --against own cannot be used with --federation.",
		);
	}
	if (epsilon === undefined || delta === undefined) {
		throw new AlthingError(
			"usage.invalid",
			"--federation requires --epsilon and --delta, because the metrics are charged to the privacy budget.",
		);
	}
	const client = await session.client();
	const question = await questionOf(client, job, options);
	const { data } = options;
	const schema = await (data === undefined ? modelSchema(client, job) : registeredSchema(client, data));
	const { id } = await client.call("model.proposeEvaluation", {
		...question,
		epsilon,
		delta,
		...unitKeysOf(options, schema?.person !== undefined),
		sites,
		maximumRecordsPerSite,
	});
	const detail = await answeredJob(session, id, options.timeout);
	if (detail === undefined) return exitCodes.interrupted;
	session.out.result({ job: id, ...detail.answer }, () => jobResultText(detail, session.out));
	return exitCodes.ok;
}

async function questionOf(client: RpcClient, job: string, { data, by, where, against }: EvaluateOptions) {
	const question = { job, dataset: data, where, against };
	if (by === undefined || !/[=:]/.test(by)) return { ...question, by };
	const holdsClasses = classColumnsOf(await modelSchema(client, job));
	return { ...question, by: dimensionOf(by, holdsClasses) as LocalEvaluationRequest["by"] };
}

async function modelSchema(client: RpcClient, job: string): Promise<DatasetSchema> {
	return (await client.call("model.show", { job })).records as unknown as DatasetSchema;
}
