/**
 * `althing tune`: hyperparameter tuning, with differential privacy on local data or for free on public data.
 */

import { setTimeout as wait } from "node:timers/promises";
import type { Command } from "commander";
import { estimateText } from "#src/techniques/training/evaluation/metricText.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import type { TuningView } from "../../api/data/tuning.ts";
import { type TargetOptions, withTargetOptions } from "../analyze/options.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { fields } from "../common/text.ts";

const POLL_MS = 1000;
const SCORE_NAMES = { auc: "AUC", accuracy: "correct predictions", loss: "summed loss over -8" } as const;
const RARE_LABEL_NOTE: [string, string] = [
	"note",
	"Accuracy cannot rank trials if the label is rare. In that case, put `score: auc` in the tuning file.",
];

export function registerTune(program: Command, bind: Bind): void {
	const tune = program
		.command("tune")
		.description("tune hyperparameters on local data with differential privacy, or on public data");

	bind(
		tune
			.command("run <job> <tuning>", { isDefault: true })
			.description("tune a job over the candidate settings in a tuning file; the word `run` can be omitted"),
		run,
	);

	bind<TargetOptions>(
		withTargetOptions(tune.command("target <job>")).description(
			"write a job file tuned for the best score at a given epsilon, or the smallest epsilon for a given score; uses public data and needs no node",
		),
		async ({ out }, jobs, options) => (await import("../analyze/commands.ts")).target(out, jobs, options),
	);

	bind(
		tune.command("show <tuning>").description("show the state of a tuning run"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("tuning.show", { tuning: id }), text);
		},
	);
}

async function run(session: Session, [job = "", tuning = ""]: string[]): Promise<Outcome> {
	const { out } = session;
	const { readJobFile, readTuningFile } = await import("../jobs/jobFile.ts");
	const spec = await readJobFile(job);
	const request = { spec, tuning: await readTuningFile(tuning) };
	const client = await session.client();
	let view = await client.call("tuning.start", request);
	if (!out.json)
		out.note(
			`Charged the budget and started tuning as ${view.id}. It continues if you interrupt this command.`,
		);
	let told = out.json;
	while (view.state === "running") {
		if (!told && view.toldAt !== undefined) {
			out.note(`The result is released at ${view.toldAt}, regardless of the number of trials.`);
			told = true;
		}
		await wait(POLL_MS);
		view = await client.call("tuning.show", { tuning: view.id });
	}
	out.result(view, text);
	return view.state === "failed" ? exitCodes.failed : exitCodes.ok;
}

function text({
	id,
	dataset,
	state,
	charged,
	chosen,
	measure,
	score,
	scoreInterval,
	reason,
	deliveries,
}: TuningView): string {
	const settings = Object.entries(chosen?.settings ?? {}).map(([key, value]) => `${key} ${value}`);
	return fields([
		["tuning", id],
		["dataset", deliveries ? `${dataset}, ${deliveriesText(deliveries)}` : dataset],
		["state", reason === undefined ? state : `${state}: ${reason}`],
		["charged", `epsilon ${charged.epsilon}, delta ${charged.delta}`],
		...(state === "done"
			? ([
					[
						"settings",
						chosen === undefined ? "none: the random number of trials was zero" : settings.join(", "),
					],
					[
						"score",
						score === undefined
							? "-"
							: `${measure ? `${SCORE_NAMES[measure]} ` : ""}${estimateText(score, scoreInterval)}, the best of several noisy scores`,
					],
				] as [string, string][])
			: []),
		...(measure === "accuracy" ? [RARE_LABEL_NOTE] : []),
	]);
}
