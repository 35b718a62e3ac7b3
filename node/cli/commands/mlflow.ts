/** `althing mlflow ...` */
import type { Command } from "commander";
import type { MlflowStatus } from "../../api/operations/mlflow.ts";
import type { Bind } from "../common/session.ts";
import { table } from "../common/text.ts";

export function registerMlflow(program: Command, bind: Bind): void {
	const mlflow = program.command("mlflow").description("runs and models that this node sends to MLflow");

	bind(
		mlflow
			.command("status")
			.description("show what MLflow has of each training, and what is retried or withheld"),
		async ({ client, out }) => {
			out.result(await (await client()).call("mlflow.status", {}), (status) =>
				statusText(status, out.colors.bold),
			);
		},
	);

	bind(
		mlflow.command("test").description("check the connection with a test run, then retry what is waiting"),
		async ({ client, out }) => {
			out.result(
				await (await client()).call("mlflow.test", {}),
				({ experiment }) =>
					`MLflow took a test run and a file, and its registry answers. The run is deleted.\nJobs appear at ${experiment}`,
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
		table(["JOB", "NAME", "STATE", "ROUNDS", "MODEL"], rows, "No training has begun yet.", bold),
		reasons.join("\n"),
	]
		.join("\n\n")
		.trimEnd();
}
