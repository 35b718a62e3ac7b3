/** `althing analyze`: simulates the privacy-utility trade-off of jobs, without a node. */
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
			"explore the privacy-utility trade-off on public or synthetic data; needs no node or budget",
		);

	bind<SearchOptions>(
		withSearchOptions(analyze.command("pareto <job>"), {
			epsilon: "0.25,0.5,1,2,4,8",
			candidates: 27,
			seeds: 10,
		}).description("find the best score at each epsilon and the knee of that Pareto frontier"),
		async ({ out }, jobs, options) => (await commands()).pareto(out, jobs, options),
	);

	bind<SensitivityOptions>(
		withSensitivityOptions(analyze.command("sensitivity <job>")).description(
			"rank hyperparameters by their effect on the score (Sobol indices)",
		),
		async ({ out }, jobs, options) => (await commands()).sensitivity(out, jobs, options),
	);

	bind<SearchOptions>(
		withSearchOptions(analyze.command("benchmark <jobs...>"), {
			epsilon: "0.5,2,8",
			candidates: 6,
			seeds: 5,
		}).description(
			"compare up to four jobs on the same data, at each epsilon and without differential privacy",
		),
		async ({ out }, jobs, options) => (await commands()).benchmark(out, jobs, options),
	);
}
