/** `althing train FILE --federation`: shows what the proposal publishes, and follows the node's run to its model. */
import { resolve } from "node:path";
import { setTimeout } from "node:timers/promises";
import { AlthingError } from "../../../../crypto/error.ts";
import type { JsonObject } from "../../../api/common.ts";
import { isEnd } from "../../../api/jobs/jobEnds.ts";
import type { JointProgress, Proposed } from "../../../api/jobs/jointTraining.ts";
import type { RpcClient } from "../../../rpc/client.ts";
import { balanceOf } from "../../../training/balance.ts";
import type { Output } from "../../common/output.ts";
import { confirmOnTerminal } from "../../common/prompt.ts";
import type { Session } from "../../common/session.ts";
import { printable, shortId, table } from "../../common/text.ts";
import type { EmbeddingFlags } from "../../data/embeddingFlags.ts";
import { completeGrounds, givenGrounds } from "../../data/statement/completion.ts";
import { planText } from "../../jobs/planText.ts";
import { type WaitForFlag, waitForKey } from "../../jobs/waitForOption.ts";
import { isPassing } from "../../jobs/watch.ts";
import { READING } from "../fileSteps.ts";
import type { TrainOptions } from "../options.ts";
import { requireOutputFolder } from "../outputFolder.ts";
import { resultOf, trainRegistered } from "../registered/trainRegistered.ts";
import { followJob, refusalsIn } from "../result/following.ts";
import type { Trained } from "../result/trainedModel.ts";

export interface JointOptions extends TrainOptions, WaitForFlag, Pick<EmbeddingFlags, "text" | "image"> {
	readonly name?: string | undefined;
	readonly yes?: boolean | undefined;
	readonly sitesPerPerson?: number | undefined;
}

const POLL_MS = 250;

/** @throws AlthingError `train.*`, `data.*`, `usage.*` and the node's refusals */
export async function trainJointly(session: Session, file: string, options: JointOptions): Promise<Trained> {
	const { out } = session;
	requireMeasurable(options);
	const client = await session.client();
	await requireOutputFolder(options);
	const proposed = await proposeFile(client, out, resolve(file), options);
	if (proposed.earlier === "measured") {
		out.note(
			`The members have already measured this file as dataset ${proposed.dataset}, so the training gets all of epsilon.`,
		);
		return trainRegistered(session, client, {
			...options,
			data: proposed.dataset,
			features: undefined,
			federation: true,
		});
	}

	const interrupted = new AbortController();
	const interrupt = () => interrupted.abort();
	process.once("SIGINT", interrupt);
	try {
		const progress = await followMeasurement(client, out, proposed, interrupted.signal);
		return await followTraining(client, out, options, progress, interrupted.signal);
	} catch (error) {
		throw interrupted.signal.aborted ? interruption(proposed) : error;
	} finally {
		process.removeListener("SIGINT", interrupt);
	}
}

/** @throws AlthingError `usage.invalid` for a flag that needs a schema which the members have agreed on */
function requireMeasurable({ where, derive, description, mapping, text, image }: JointOptions): void {
	const [cohortFlag] = Object.entries({ where, derive }).find(([, given]) => given !== undefined) ?? [];
	if (cohortFlag !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`In a federation, --${cohortFlag} needs --data NAME. Train on the file without it first, which registers that dataset at every member.`,
		);

	const given = { schema: description, mapping, text: text?.[0], image: image?.[0] };
	const [schemaFlag] = Object.entries(given).find(([, value]) => value !== undefined) ?? [];
	if (schemaFlag !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`In a federation, --${schemaFlag} needs a dataset that the members have registered with \`althing data add\`. Name it with --data.`,
		);
}

async function proposeFile(
	client: RpcClient,
	out: Output,
	path: string,
	options: JointOptions,
): Promise<Proposed> {
	const { label, person, model, headerLine, bounds, categories, ignore, features } = options;
	const { sheet, decimal, dateFormat, missingValues, formats, encoding, layout } = options;
	const file = { path, sheet, decimal, dateFormat, missingValues, formats, encoding, layout };
	const declared = Object.entries({ bounds, categories, ignore, features }).map(([key, texts]) => [
		key,
		texts && [...texts],
	]);
	const statement = givenGrounds(options);
	if ((await client.call("node.status", {})).federation === null)
		throw new AlthingError(
			"federation.none",
			"This node is not a member of a federation. Create or join one with `althing federation`, or leave out --federation to train on this file alone.",
		);

	const asked = { ...file, label, person, model, headerLine, ...Object.fromEntries(declared) };
	const { schema, columns, warnings } = await client.call("train.outline", asked, READING);
	const rows = columns.map(({ name, text }) => [name, text]);
	out.alwaysNote(
		`All members will see this about your file, without noise:\n\n${table(["COLUMN", "KIND"], rows, "")}\n`,
	);
	for (const warning of warnings) out.note(`warning: ${printable(warning)}`);
	if (!options.yes) await confirmOnTerminal(out, "Propose it?");

	const { epsilon, delta, hidden, format, rounds, rowsPerPerson, sitesPerPerson, name, stream } = options;
	const terms = { label, epsilon, delta, model, hidden, format, rounds, rowsPerPerson, sitesPerPerson };
	const request = { ...file, ...terms, ...waitForKey(options), schema, name, stream, statement };
	const proposed = await client.call("train.propose", request, READING);
	for (const notice of proposed.notices) out.note(`warning: ${printable(notice)}`);
	if (proposed.earlier === undefined) await completeGrounds(client, out, proposed.dataset, options);
	if (proposed.earlier !== "measured") out.note(proposalText(proposed));
	return proposed;
}

function proposalText({ earlier, name, dataset, measurement, isMeasured }: Proposed): string {
	const id = shortId(measurement!);
	const lines = [
		earlier === undefined
			? `Proposed as job ${name} (${id}).`
			: `This was already proposed as job ${name} (${id}), and is not paid for again. To train once more, use --data ${dataset}.`,
		...(isMeasured ? [] : [`Each other member approves it once: althing job approve ${name} --file FILE`]),
	];
	return lines.join("\n");
}

/** Resolves once the node has proposed the training. */
async function followMeasurement(
	client: RpcClient,
	out: Output,
	{ measurement: job = "", measurementEpsilon, dataset }: Proposed,
	signal: AbortSignal,
): Promise<JointProgress> {
	let said: string | undefined;
	const say = (text = said) => {
		if (text !== said) out.note(printable(text!));
		said = text;
	};
	for (; ; await setTimeout(POLL_MS, undefined, { signal })) {
		try {
			const { state, now } = await client.call("job.status", { job });
			if (state !== "completed" && isEnd(state)) throw await failure(client, job);
			if (state !== "completed") {
				if (now?.step === "approval" || state === "waiting") say(now?.message);
				continue;
			}

			const progress = await client.call("train.progress", { job });
			const spent = `The measurement has spent epsilon ${measurementEpsilon}`;
			if (progress.problem !== undefined)
				throw new AlthingError("train.failed", `${progress.problem}\n${spent}.`, { job });
			if (progress.training === undefined) continue;

			out.note(`Measured the columns together. \`althing data show ${dataset}\` shows the schema.`);
			for (const warning of progress.warnings) out.note(`warning: ${printable(warning)}`);
			return progress;
		} catch (error) {
			if (!isPassing(error)) throw error;
			say("Lost the connection to the node; trying again ...");
		}
	}
}

async function followTraining(
	client: RpcClient,
	out: Output,
	options: JointOptions,
	{ dataset, training: job = "", measurementEpsilon, plan, warnings }: JointProgress,
	signal: AbortSignal,
): Promise<Trained> {
	const { spec } = await client.call("job.show", { job });
	const planned = { ...plan!, schema: (spec.data as JsonObject).description as JsonObject, warnings };
	out.note(planText(planned));

	const spent = { description: measurementEpsilon, size: 0, training: planned.cost?.jobEpsilon ?? 0 };
	const run = { client, out, spent, options: { ...options, data: dataset, federation: true as const } };
	await followJob(run, job, await balanceOf(client, dataset), signal);
	return resultOf(run, planned, job);
}

async function failure(client: RpcClient, job: string): Promise<AlthingError> {
	const detail = await client.call("job.show", { job });
	const { rows } = await client.call("budget.report", { job });
	const lines = [
		`The proposal ended as ${detail.state}${detail.reason ? `: ${detail.reason.replace(/\.$/, "")}` : ""}.`,
		...refusalsIn(detail),
		rows.length === 0
			? "No privacy budget was spent."
			: `Only the measurement was charged; \`althing budget report --job ${shortId(job)}\` shows it.`,
	];
	return new AlthingError(detail.state === "rejected" ? "train.rejected" : "train.failed", lines.join("\n"), {
		job,
	});
}

function interruption({ name, measurement: job }: Proposed): AlthingError {
	return new AlthingError(
		"train.interrupted",
		`The node continues without this command. Repeat the command to pick it up, which costs nothing more. To stop it, run \`althing job abort ${name}\`.`,
		{ job },
	);
}
