/** `althing vertical`: inference with boosted trees from vertical federated learning. */
import type { Command } from "commander";
import type { DatasetSchema } from "#src/data/schema.ts";
import { parseInteger } from "../common/arguments.ts";
import type { Bind } from "../common/session.ts";
import { figure, table } from "../common/text.ts";
import { type InputFlags, withInputOptions } from "../data/formatOptions.ts";

const NOTES = `
Each organization scores its own columns. Anyone who receives all the scores can then predict.`;

export function registerVertical(program: Command, bind: Bind): void {
	const vertical = program
		.command("vertical")
		.description("predict with boosted trees from vertical federated learning")
		.addHelpText("after", NOTES);

	bind<InputFlags & { part: number; sheet?: string }>(
		withInputOptions(
			vertical
				.command("score <job> <file>")
				.description(
					"print each record's ID and noise-free partial score from one organization's trees, as JSON",
				)
				.requiredOption(
					"--part <number>",
					"number of the model part that uses this file's columns, as listed by `job show`",
					parseInteger,
				),
		),
		async ({ client, out }, [job = "", file = ""], { part, sheet, ...flags }) => {
			const { predictionFormats } = await import("../models/predictionFormats.ts");
			const { scoreFile } = await import("../models/verticalScores.ts");
			const node = await client();
			const detail = await node.call("job.show", { job });
			const warn = (warning: string) => out.note(`warning: ${warning}`);
			const formatsOf = (schema: DatasetSchema) =>
				predictionFormats(node, { job, schema }, file, flags, warn);
			out.line(
				await scoreFile(detail, part, file, { sheet, accept: flags.accept, formatsOf, warn }),
				JSON.stringify,
			);
		},
	);

	bind(
		vertical
			.command("predict <job> <scores...>")
			.description(
				"combine all organizations' score files by record ID, and print the predicted classes and probabilities",
			),
		async ({ client, out }, [job = "", ...files]) => {
			const { predictFromScores } = await import("../models/verticalScores.ts");
			const answer = await predictFromScores(await (await client()).call("job.show", { job }), files);
			out.result(answer, ({ classes, predictions }) =>
				table(
					["KEY", "CLASS", ...classes],
					predictions.map((one) => [one.key, one.class, ...one.probabilities.map((value) => figure(value))]),
					"No record appears in all files.",
					out.colors.bold,
				),
			);
			if (answer.unmatched > 0)
				out.note(
					`${answer.unmatched} records of the first file do not have exactly one match in every file.`,
				);
		},
	);
}
