import { AlthingError, hasCode } from "#crypto/error.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import { quotePath } from "#src/shell.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FederatedValidationRequest } from "../../api/jobs/federatedValidation.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { formatCommand } from "../common/commandLine.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Outcome, Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { FILE_FLAG_KEYS } from "../data/formatOptions.ts";
import { offerMapping } from "../data/offeringMapping.ts";
import { READING } from "../data/passProgress.ts";
import { fetchJobSchema, registeredSchema } from "../data/registeredSchema.ts";
import { completeGrounds } from "../data/statement/completion.ts";
import { answeredJob } from "../jobs/answeredJob.ts";
import { unitKeysOf } from "../jobs/queryArguments.ts";
import { formatBriefResult, jobResultText } from "../jobs/resultText.ts";
import {
	type EvaluateOptions,
	modelSchema,
	parseGroups,
	questionOf,
	readExternalModel,
	requireNone,
} from "./evaluateOptions.ts";
import { describeFile } from "./validation.ts";

/** The errors with which the one-round evaluation refuses a model that a study can validate. */
const NEEDS_STUDY = ["evaluation.not_for_fits", "evaluation.not_released", "job.model_mismatch"];

const USE_EPSILON =
	"For noisy metrics, which are charged to the privacy budget, replace --exact with --epsilon 2.";

const FILE_KEYS = [...FILE_FLAG_KEYS, "mapping", "acceptMapping", "answer"] as const;

/**
 * Runs the one-round evaluation for `--epsilon` with `--delta`, unless an option such as `--full-validation` needs a
 * study. Any other command line runs a study.
 */
export async function acrossFederation(
	session: Session,
	job: string,
	options: EvaluateOptions,
	isFile: boolean,
): Promise<Outcome> {
	const { exact, delta, analysis, horizons, thresholds, allRecords, against, maximumRecords } = options;
	const studyOption =
		options.fullValidation ?? options.weights ?? exact ?? analysis ?? horizons ?? thresholds ?? allRecords;
	const fitsOneRound = !isFile && studyOption === undefined;
	const needsTestSets = (against ?? maximumRecords) !== undefined;
	if (!fitsOneRound || (delta === undefined && !needsTestSets))
		return await inStudy(session, job, options, isFile);

	requireNone(options, FILE_KEYS, "applies only to a file in --data");
	return await onTestSets(session, job, options).catch((error: unknown) => {
		const isRefusedModel = NEEDS_STUDY.some((code) => hasCode(error, code));
		if (needsTestSets || !isRefusedModel) throw error;
		return inStudy(session, job, options, false);
	});
}

export async function inStudy(
	session: Session,
	job: string | undefined,
	options: EvaluateOptions,
	isFile: boolean,
): Promise<Outcome> {
	const { data, exact, epsilon, delta, rowsPerPerson, sitesPerPerson, where, horizons, thresholds, sites } =
		options;
	const client = await session.client();
	if (isFile && job === undefined) throw refuseFederatedFile(data!);
	const trainedOn = job !== undefined && options.allRecords ? await findTrainingSet(client, job) : undefined;
	if (trainedOn !== undefined && (data ?? trainedOn) === trainedOn)
		throw new AlthingError(
			"usage.invalid",
			`The model was trained on dataset ${trainedOn}, so --all-records would measure it on its training records. Omit that option, or name another dataset with --data.`,
		);
	if (!exact && epsilon === undefined)
		throw new AlthingError(
			"usage.invalid",
			"--federation requires --exact, or --epsilon for noisy metrics that are charged to the privacy budget.",
		);
	if (!isFile) requireNone(options, FILE_KEYS, "applies only to a file in --data");
	requireNone(
		options,
		["against", "maximumRecords"],
		"works across the federation only with --epsilon and --delta, and without a file, --horizons, --thresholds, --weights and --all-records",
	);

	// A file takes long to read, and the node checks the charter only afterward.
	if (exact && isFile) await requireExactResults(client);

	const by = await parseGroups(options.by, () =>
		job === undefined ? fetchJobSchema(client, { name: data! }) : modelSchema(client, job),
	);
	const privacy = { exact, epsilon, delta, rowsPerPerson, sitesPerPerson };
	const question = {
		job,
		...(await readExternalModel(options)),
		dataset: isFile ? undefined : data,
		by,
		where,
		horizons,
		thresholds,
		sites,
		weights: options.weights,
	};
	const request = { ...question, ...privacy };
	const proposed =
		isFile && job !== undefined
			? proposeOnFile(session, { ...request, job }, options)
			: client.call("model.proposeValidation", request, { timeoutMs: 120_000 }).then(({ id }) => id);
	const id = await proposed.catch((error: unknown) => {
		if (!exact || !hasCode(error, "job.below_privacy_floor")) throw error;
		throw new AlthingError(error.code, `${error.message} ${USE_EPSILON}`, error.facts, { cause: error });
	});
	if (epsilon !== undefined && job !== undefined && !isFile)
		session.out.note(
			"This is the full validation. For the one-round evaluation of a classifier or a regression model on the test sets, pass --epsilon and --delta without --full-validation, --thresholds or --all-records.",
		);
	return await printValidation(session, id, options.timeout);
}

/** @throws AlthingError `job.below_privacy_floor` if the charter requires differential privacy, `federation.none` */
async function requireExactResults(client: RpcClient): Promise<void> {
	const { rules } = await client.call("federation.show", {});
	const floor = rules.privacyFloor as JsonObject | undefined;
	if (floor?.requireDifferentialPrivacy !== true) return;
	const rule = "privacyFloor.allowExactResults";
	throw new AlthingError(
		"job.below_privacy_floor",
		`The federation's charter does not allow exact results. ${USE_EPSILON} ${howToAmend(rule)}`,
		{ rule },
	);
}

/** Waits for a validation, and prints its result. @throws AlthingError `evaluation.refused`, and as `answeredJob` */
async function printValidation(
	session: Session,
	id: string,
	timeoutSeconds: number | undefined,
): Promise<Outcome> {
	const { out } = session;
	const detail = await answeredJob(session, id, timeoutSeconds);
	if (detail === undefined) return exitCodes.interrupted;

	const [result] = (detail.answer as unknown as StudyAnswer).analyses;
	if (result !== undefined && "refused" in result)
		throw new AlthingError("evaluation.refused", `Job ${id} has no metrics. ${result.refused.reason}`, {
			job: id,
			because: result.refused.code,
		});
	for (const warning of detail.fileWarnings ?? []) out.note(`warning: ${printable(warning)}`);
	const report = `For the figures and the methods, run \`${formatCommand(["job", "report", id.slice(0, 12)])}\`.`;
	out.result(
		{ job: id, ...result, coverage: detail.coverage },
		() => `${formatBriefResult(detail, out)}\n\n${report}`,
	);
	return exitCodes.ok;
}

/** Shows how the file differs from the model's schema, offers a mapping, and proposes the validation. */
async function proposeOnFile(
	session: Session,
	request: FederatedValidationRequest & { readonly job: string },
	options: EvaluateOptions,
): Promise<string> {
	const { out } = session;
	const node = await session.client();
	const file = await describeFile(options.data!, options, () => modelSchema(node, request.job), out);
	const { accept: _, ...matched } = file;
	const offer = {
		node,
		out,
		request: { ...matched, model: request.job },
		name: "evaluation",
		flags: options,
	};
	const { id, dataset } = await offerMapping(offer, async (choices) => {
		const job = await node.call(
			"model.proposeValidation",
			{ ...request, file: { ...file, ...choices, ...(options.person === false && { person: false }) } },
			READING,
		);
		return { ...job, warnings: job.warnings ?? [] };
	});
	await completeGrounds(node, out, dataset!, { prompt: false });
	out.note(`Each other member takes part with: althing job approve ${id.slice(0, 12)} --file FILE`);
	return id;
}

/** Returns the error for a file with a model that has no schema, which the other members' files would need. */
function refuseFederatedFile(file: string): AlthingError {
	return new AlthingError(
		"usage.invalid",
		[
			"To validate coefficients or a column of scores across the federation, --data must name a dataset instead of a file. Each member must first register its records under that name.",
			`On this node, run: althing data add NAME ${quotePath(file)} --schema SCHEMA`,
			"Each other member does the same with its own file.",
			"If a member does not have the schema, publish it to all members, with any bounds and categories that were measured from records: althing data publish NAME --accept",
			"That member then runs: althing data add NAME FILE --schema-from YOUR_ORGANIZATION",
			"Then repeat this command with --data NAME.",
		].join("\n"),
	);
}

async function findTrainingSet(client: RpcClient, job: string): Promise<string | undefined> {
	const model = await client.call("model.show", { job });
	return (await client.call("job.show", { job: model.job })).dataset;
}

async function onTestSets(session: Session, job: string, options: EvaluateOptions): Promise<Outcome> {
	const { epsilon, delta, sites, maximumRecords: maximumRecordsPerSite } = options;
	if (options.against === OWN_MODEL) {
		throw new AlthingError(
			"usage.invalid",
			"Your own model is trained without differential privacy and stays on this node, so --against own cannot be used with --federation.",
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
	const notice = describeTestSetJob(options);
	session.out.note(notice);
	const detail = await answeredJob(session, id, options.timeout);
	if (detail === undefined) return exitCodes.interrupted;
	session.out.result({ job: id, ...detail.answer, notice }, () => jobResultText(detail, session.out));
	return exitCodes.ok;
}

function describeTestSetJob({ data, against, maximumRecords }: EvaluateOptions): string {
	const records = data === undefined ? "" : `, and all records of dataset ${data}`;
	const remedy =
		(against ?? maximumRecords) === undefined
			? "add --full-validation"
			: "add --full-validation, and leave out --against and --maximum-records";
	return `With --delta, this is the one-round evaluation, which reads only the test sets. For the full validation, with the calibration slope${records}, ${remedy}.`;
}
