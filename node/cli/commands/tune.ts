/** `althing tune ...` */

import { setTimeout as wait } from "node:timers/promises";
import type { Command } from "commander";
import { estimateText } from "../../../src/techniques/training/evaluation/metricText.ts";
import type { TuningView } from "../../api/data/tuning.ts";
import { type TargetOptions, withTargetOptions } from "../analyze/options.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind, Outcome, Session } from "../common/session.ts";
import { fields } from "../common/text.ts";

const POLL_MS = 1000;

export function registerTune(program: Command, bind: Bind): void {
	const tune = program
		.command("tune")
		.description("choose a job's settings: on this organization's own records in private, or on public ones");

	bind(
		tune
			.command("run <job> <tuning>", { isDefault: true })
			.description("try the candidates of a tuning file on a job file; `run` may be left out"),
		run,
	);

	bind<TargetOptions>(
		withTargetOptions(tune.command("target <job>")).description(
			"write the job with the best accuracy at an epsilon, or the least epsilon for an accuracy; on public records, without a node",
		),
		async ({ out }, jobs, options) => (await import("../analyze/commands.ts")).target(out, jobs, options),
	);

	bind(
		tune.command("show <tuning>").description("how a tuning stands"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("tuning.show", { tuning: id }), text);
		},
	);
}

async function run(session: Session, [job = "", tuning = ""]: string[]): Promise<Outcome> {
	const { out } = session;
	const { readJobFile, readTuningFile } = await import("../jobs/jobFile.ts");
	const spec = await readJobFile(job, (note) => session.out.note(`warning: ${note}`));
	const request = { spec, tuning: await readTuningFile(tuning) };
	const client = await session.client();
	let view = await client.call("tuning.start", request);
	if (!out.json) out.note(`Charged, and begun as ${view.id}. It goes on if you interrupt this command.`);
	let told = out.json;
	while (view.state === "running") {
		if (!told && view.toldAt !== undefined) {
			out.note(`The outcome is told at ${view.toldAt}, however many trials there are.`);
			told = true;
		}
		await wait(POLL_MS);
		view = await client.call("tuning.show", { tuning: view.id });
	}
	out.result(view, text);
	return view.state === "failed" ? exitCodes.failed : exitCodes.ok;
}

function text({ id, dataset, state, charged, chosen, score, scoreInterval, reason }: TuningView): string {
	const settings = Object.entries(chosen?.settings ?? {}).map(([key, value]) => `${key} ${value}`);
	return fields([
		["tuning", id],
		["data set", dataset],
		["state", reason === undefined ? state : `${state}: ${reason}`],
		["charged", `epsilon ${charged.epsilon}, delta ${charged.delta}`],
		...(state === "done"
			? ([
					["settings", chosen === undefined ? "none: the law drew no trial" : settings.join(", ")],
					[
						"score",
						score === undefined
							? "-"
							: `${estimateText(score, scoreInterval)}, noised and the best of several`,
					],
				] as [string, string][])
			: []),
	]);
}
