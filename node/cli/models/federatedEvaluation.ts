import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { quotePath } from "../../../src/shell.ts";
import type { StudyAnswer } from "../../../src/techniques/study/contract/answer.ts";
import type { FederatedValidationRequest } from "../../api/jobs/federatedValidation.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Outcome, Session } from "../common/session.ts";
import { printable } from "../common/text.ts";
import { FORMAT_KEYS } from "../data/formatOptions.ts";
import { registeredSchema } from "../data/registeredSchema.ts";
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

/** The errors with which the evaluation job of version 0.4.0 refuses a model that a study can validate. */
const NEEDS_STUDY = ["evaluation.not_for_fits", "evaluation.not_released", "job.model_mismatch"];

/** A command line of version 0.4.0 keeps the job and the fields that it had. Any other runs a study. */
export async function acrossFederation(
	session: Session,
	job: string,
	options: EvaluateOptions,
	isFile: boolean,
): Promise<Outcome> {
	const { exact, delta, analysis, horizons, thresholds, allRecords, against, maximumRecords } = options;
	const isReleased = !isFile && (exact ?? analysis ?? horizons ?? thresholds ?? allRecords) === undefined;
	const needsTestSets = (against ?? maximumRecords) !== undefined;
	if (!isReleased || (delta === undefined && !needsTestSets))
		return await inStudy(session, job, options, isFile);

	requireNone(options, [...FORMAT_KEYS, "sheet", "mapping"], "applies only to a file in --data");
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
	const trainedOn =
		job !== undefined && (isFile || options.allRecords) ? await findTrainingSet(client, job) : undefined;
	if (isFile) throw refuseFederatedFile(data!, trainedOn);
	if (trainedOn !== undefined && (data ?? trainedOn) === trainedOn)
		throw new AlthingError(
			"usage.invalid",
			`The model was trained on dataset ${trainedOn}, so --all-records would measure it on its training records. Leave it out, or name another dataset with --data.`,
		);
	if (!exact && epsilon === undefined)
		throw new AlthingError(
			"usage.invalid",
			"--federation requires --exact, or --epsilon for noisy metrics that are charged to the privacy budget.",
		);
	requireNone(options, [...FORMAT_KEYS, "sheet", "mapping"], "applies only to a file in --data");
	requireNone(
		options,
		["against", "maximumRecords"],
		"works across the federation only with --epsilon and --delta, and without --horizons, --thresholds and --all-records",
	);

	const by = await parseGroups(options.by, () =>
		job === undefined ? registeredSchema(client, data!) : modelSchema(client, job),
	);
	const privacy = { exact, epsilon, delta, rowsPerPerson, sitesPerPerson };
	const question = {
		job,
		...(await readExternalModel(options)),
		dataset: data,
		by,
		where,
		horizons,
		thresholds,
		sites,
	};
	return await validateAcrossFederation(session, { ...question, ...privacy }, options.timeout);
}

/** Proposes the validation, waits for it, and prints its result. @throws AlthingError `evaluation.refused`, and as `answeredJob` */
async function validateAcrossFederation(
	session: Session,
	request: FederatedValidationRequest,
	timeoutSeconds: number | undefined,
): Promise<Outcome> {
	const { out } = session;
	const { id } = await (await session.client()).call("model.proposeValidation", request, {
		timeoutMs: 120_000,
	});
	const detail = await answeredJob(session, id, timeoutSeconds);
	if (detail === undefined) return exitCodes.interrupted;

	const [result] = (detail.answer as unknown as StudyAnswer).analyses;
	if (result !== undefined && "refused" in result)
		throw new AlthingError("evaluation.refused", `Job ${id} has no metrics. ${result.refused.reason}`, {
			job: id,
			because: result.refused.code,
		});
	for (const warning of detail.fileWarnings ?? []) out.note(`warning: ${printable(warning)}`);
	const report = `For the figures and the methods, run \`althing job report ${id.slice(0, 12)}\`.`;
	out.result(
		{ job: id, ...result, coverage: detail.coverage },
		() => `${formatBriefResult(detail, out)}\n\n${report}`,
	);
	return exitCodes.ok;
}

/** Returns the error for `--data FILE --federation`. @param trainedOn the model's dataset, if a job has made it */
function refuseFederatedFile(file: string, trainedOn: string | undefined): AlthingError {
	const schema = trainedOn
		? `--schema ${trainedOn} --budget-of ${trainedOn} --reason "new records"`
		: "--schema SCHEMA";
	const budget = trainedOn ? " With --budget-of, a later training can still use the file." : "";
	return new AlthingError(
		"usage.invalid",
		[
			"Across the federation, --data names a dataset that each member has registered under the same name.",
			`Here, run: althing data add NAME ${quotePath(file)} ${schema}`,
			"Each other member does the same with its own file.",
			"If one lacks the schema, publish it to all members, with any bounds and categories that were measured from records: althing data publish NAME --accept",
			"That member then runs: althing data add NAME FILE --schema-from YOUR_ORGANIZATION",
			`Then repeat this command with --data NAME.${budget}`,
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
	if (data !== undefined)
		session.out.note(
			"This job measured only the test sets. To measure all records of a dataset that the model was not trained on, add --all-records.",
		);
	return exitCodes.ok;
}
