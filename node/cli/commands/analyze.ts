/** `althing analyze ...` */
import type { Command } from "commander";
import {
	type SearchOptions,
	type SensitivityOptions,
	withSearchOptions,
	withSensitivityOptions,
} from "../analyze/options.ts";
import type { Bind } from "../common/session.ts";

const commands = () => import("../analyze/commands.ts");

export function registerAnalyze(program: Command, bind: Bind): void {
	const analyze = program
		.command("analyze")
		.description(
			"what privacy costs in accuracy, on public or synthetic records; needs no node and no budget",
		);

	bind<SearchOptions>(
		withSearchOptions(analyze.command("pareto <job>"), {
			epsilon: "0.25,0.5,1,2,4,8",
			candidates: 27,
			seeds: 10,
		}).description("the best accuracy at each epsilon, and the knee of that frontier"),
		async ({ out }, jobs, options) => (await commands()).pareto(out, jobs, options),
	);

	bind<SensitivityOptions>(
		withSensitivityOptions(analyze.command("sensitivity <job>")).description(
			"which parameters decide the accuracy: Sobol indices",
		),
		async ({ out }, jobs, options) => (await commands()).sensitivity(out, jobs, options),
	);

	bind<SearchOptions>(
		withSearchOptions(analyze.command("benchmark <jobs...>"), {
			epsilon: "0.5,2,8",
			candidates: 6,
			seeds: 5,
		}).description(
			"all measures of up to four jobs on the same records, at each epsilon and without privacy",
		),
		async ({ out }, jobs, options) => (await commands()).benchmark(out, jobs, options),
	);
}
