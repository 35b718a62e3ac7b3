/** `althing mlflow`: inspects and tests the MLflow integration. */
import type { Command } from "commander";
import type { MlflowStatus } from "../../api/operations/mlflow.ts";
import type { Bind } from "../common/session.ts";
import { table } from "../common/text.ts";

export function registerMlflow(program: Command, bind: Bind): void {
	const mlflow = program.command("mlflow").description("inspect the MLflow integration");

	bind(
		mlflow
			.command("status")
			.description(
				"show the status of each training job's upload to MLflow, including retried and withheld uploads",
			),
		async ({ client, out }) => {
			out.result(await (await client()).call("mlflow.status", {}), (status) =>
				statusText(status, out.colors.bold),
			);
		},
	);

	bind(
		mlflow.command("test").description("test the connection with a trial run, then retry pending uploads"),
		async ({ client, out }) => {
			out.result(
				await (await client()).call("mlflow.test", {}),
				({ experiment }) =>
					`MLflow accepted a test run and a file, and its registry responds. The run was deleted.\nJobs appear at ${experiment}`,
			);
		},
	);
}

function statusText({ url, experiment, jobs }: MlflowStatus, bold: (text: string) => string): string {
	const rows = jobs.map(({ job, name, state, rounds, model }) => [
		job.slice(0, 12),
		name,
		state,
		`${rounds}`,
		model,
	]);
	const reasons = jobs.flatMap(({ job, reason }) =>
		reason === undefined ? [] : [`${job.slice(0, 12)}: ${reason}`],
	);
	return [
		`Experiment "${experiment}" at ${url}`,
		table(["JOB", "NAME", "STATE", "ROUNDS", "MODEL"], rows, "No training job has started yet.", bold),
		reasons.join("\n"),
	]
		.join("\n\n")
		.trimEnd();
}
