/** `althing model evaluate`: evaluates a model on a file, on the local test set or across the federation. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { evaluationResult } from "#src/techniques/evaluation/presentation.ts";
import { capText } from "#src/techniques/training/evaluation/metricText.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import { parseInteger, parsePositive, repeated, sitesPerPersonOption } from "../common/arguments.ts";
import { exitCodes } from "../common/exitCodes.ts";
import { jobIdOf, namedModels } from "../common/names.ts";
import { requireNew } from "../common/outputFiles.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { FILE_FLAG_KEYS, withInputOptions } from "../data/formatOptions.ts";
import { withPassProgress } from "../data/passProgress.ts";
import { chooseRequestedFormat, createFontOption, formatOf, writeReport } from "../jobs/reportFile.ts";
import { resultText } from "../jobs/resultText.ts";
import {
	type EvaluateOptions,
	FEDERATION_KEYS,
	LONGEST_PASS_MS,
	modelSchema,
	namesFile,
	questionOf,
	requireNone,
} from "../models/evaluateOptions.ts";
import { warnAboutModel } from "../models/modelWarnings.ts";
import { ACCEPT_MAPPING_OPTION, ANSWER_OPTION, NO_PERSON_OPTION } from "../train/joint/fileFlags.ts";
import { chooseFit, createAnalysisOption, createHorizonsOption } from "./predict.ts";

export function registerEvaluate(model: Command, bind: Bind): void {
	bind<EvaluateOptions>(
		withInputOptions(
			model
				.command("evaluate [job]")
				.description(
					"evaluate a model, published coefficients or a column of scores, on this node or across the federation",
				)
				.addOption(createAnalysisOption())
				.option(
					"--coefficients <file>",
					"evaluate a published regression model (YAML or JSON) instead of a job",
				)
				.addOption(
					new Option(
						"--score-column <name>",
						"evaluate the existing scores in this column instead of a job",
					).conflicts("coefficients"),
				)
				.option(
					"--outcome <column>",
					"outcome that the scores predict, such as died or 'Surv(days, died)' (default: the label)",
				)
				.addOption(
					new Option(
						"--score-type <type>",
						"type of the scores (default: inferred from the outcome and the scores' bounds)",
					).choices(["probability", "points", "number"]),
				)
				.option(
					"--data <file-or-set>",
					"data file or registered dataset to evaluate on; all rows of a file are used",
				)
				.option("--all-records", "evaluate on the whole dataset, not only its test set")
				.addOption(createHorizonsOption())
				.option(
					"--thresholds <probabilities>",
					"classification thresholds to report metrics for, such as 0.05,0.1",
					parseThresholds,
				)
				.addOption(
					new Option(
						"--weights <unit>",
						"give equal weight to each person or to each row; by default, as the model's training did",
					).choices(["persons", "rows"]),
				)
				.option(
					"--by <groups>",
					"report metrics for up to 64 subgroups, given as column, column=value,value,... or bins as column:edge,edge,...",
				)
				.option("--where <condition>", "SQL condition that further restricts the rows to evaluate on")
				.option(
					"--against <job>",
					"compare with another job's model, or pass `own` for a non-private model trained on your data alone",
				)
				.addOption(
					new Option(
						"--against-column <name>",
						"compare with an existing model whose scores are in this column",
					).conflicts(["against", "federation"]),
				)
				.addOption(
					new Option("--personal", "evaluate this organization's personalized model").conflicts("federation"),
				)
				.option(
					"--federation",
					"evaluate on the data of all members that approve; requires --exact or --epsilon",
				)
				.addOption(
					new Option("--exact", "with --federation, add no noise and spend no privacy budget").conflicts([
						"epsilon",
						"delta",
						"rowsPerPerson",
						"sitesPerPerson",
					]),
				)
				.addOption(
					new Option(
						"--full-validation",
						"with --federation, run the full validation even if --delta is given, which otherwise selects a one-round evaluation on the test sets",
					).conflicts(["against", "maximumRecords"]),
				)
				.option(...NO_PERSON_OPTION)
				.option(...ACCEPT_MAPPING_OPTION)
				.option(...ANSWER_OPTION, repeated)
				.option("--sites", "report metrics per organization, which reveals them to all participants")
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
					"public upper bound on test records per organization (default: the largest public size that a participant declares)",
					parseInteger,
				)
				.option(
					"--timeout <seconds>",
					"how long to wait for the federation (exit code 7 on timeout)",
					parsePositive,
				)
				.option(
					"--out <file>",
					"with a file or --all-records, write a model report that includes these results (.html, .pdf, .docx or .csv)",
				)
				.addOption(createFontOption())
				.option("--force", "overwrite an existing report"),
		),
		async (session, [named], given) => {
			if (given.exact && !given.federation)
				throw new AlthingError(
					"usage.invalid",
					"--exact requires --federation. Without it, the metrics are always exact.",
				);
			if (!given.federation)
				requireNone(given, ["fullValidation", "acceptMapping", "answer"], "requires --federation");
			if (given.out === undefined) requireNone(given, ["font", "force"], "requires --out");
			if (given.federation)
				requireNone(
					given,
					["out"],
					"cannot be used with --federation. To write a report of that result, run `althing job report`",
				);
			if (named === undefined) requireNone(given, ["out"], "requires a model that was trained by a job");
			if (named === undefined)
				return await (await import("../models/externalEvaluation.ts")).evaluateExternal(session, given);
			requireNone(
				given,
				["coefficients", "scoreColumn", "outcome", "scoreType"],
				"applies only to a model that was not trained by a job",
			);

			const job =
				given.analysis === undefined ? named : await chooseFit(await session.client(), named, given.analysis);
			const against =
				given.against === OWN_MODEL
					? OWN_MODEL
					: given.against && (await jobIdOf(session, given.against, { list: namedModels }));
			const options = against ? { ...given, against } : given;
			const isFile = await namesFile(session, options.data);
			if (options.federation)
				return await (await import("../models/federatedEvaluation.ts")).acrossFederation(
					session,
					job,
					options,
					isFile,
				);
			if (isFile || options.allRecords) return await onAllRows(session, job, options, isFile);
			requireNone(options, ["out"], "applies only to a file in --data, or with --all-records");
			requireNone(options, [...FILE_FLAG_KEYS, "mapping"], "applies only to a file in --data");

			return here(session, job, options);
		},
	);
}

function parseThresholds(text: string): number[] {
	const thresholds = text.split(",").map(Number);
	if (thresholds.every(Number.isFinite) && !/(^|,)\s*(,|$)/.test(text)) return thresholds;
	throw new InvalidArgumentError("It must be a comma-separated list of numbers, such as 0.05,0.1.");
}

async function onAllRows(
	session: Session,
	job: string,
	options: EvaluateOptions,
	isFile: boolean,
): Promise<Outcome> {
	requireNone(options, FEDERATION_KEYS, "requires --federation");
	if (!isFile) requireNone(options, [...FILE_FLAG_KEYS, "mapping"], "applies only to a file in --data");

	const format = options.out === undefined ? undefined : formatOf(options.out, { hasFormatFlag: false });
	const asked = format && chooseRequestedFormat(format, options);
	requireNew(options.out, options.force);

	const { describeFile, formatValidation } = await import("../models/validation.ts");
	const { out } = session;
	const client = await session.client();
	const { dataset, by, where, against } = await questionOf(client, job, options);
	const { horizons, thresholds, weights, personal, againstColumn } = options;
	const records = isFile
		? await describeFile(dataset!, options, () => modelSchema(client, job), out)
		: { dataset };
	const request = {
		job,
		...records,
		by,
		where,
		horizons,
		thresholds,
		weights,
		personal,
		against,
		againstColumn,
	};
	const { report, ...found } = await client.call(
		"model.validate",
		{ ...request, report: asked },
		{ timeoutMs: LONGEST_PASS_MS },
	);
	const written = format && report && (await writeReport(report, format, options, out));

	warnAboutModel(out, found);
	warnAboutModel(out, found.against ?? {}, "--against");
	for (const { message } of found.warnings) out.note(`warning: ${printable(message)}`);
	out.result({ ...found, report: written }, () => formatValidation(found, out));
	if (written)
		out.note(
			printable(
				`Wrote ${written.file}. It contains exact metrics computed from this organization's records.`,
			),
		);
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
			"--rows-per-person and --sites-per-person require --federation. Without it, all rows of a person are used.",
		);
	}
	const client = await session.client();
	const question = {
		...(await questionOf(client, job, options)),
		personal,
		againstColumn: options.againstColumn,
		thresholds: options.thresholds,
		horizons: options.horizons,
		weights: options.weights,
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
				`These are the metrics that the job released for model ${model}, on about ${records} test ${counted} of all its participants${capText(found)}. Only an admin or a privacy officer can see exact metrics for this organization's records.`,
			].join("\n\n"),
		);
		return exitCodes.ok;
	}

	const { formatTestSet } = await import("../models/testSetText.ts");
	session.out.result(found, () => formatTestSet(found, options.data !== undefined, session.out));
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
		"A data scientist is not permitted to see exact metrics. For noisy ones, which are charged to the budget, add `--federation --epsilon EPSILON`. For a study's fit, also name a dataset of other records with --data. `althing model show` gives the metrics that the job has already released.",
		error.facts,
		{ cause: error },
	);
}
