/** `althing model`: lists, imports, exports, encrypts and decrypts models. */

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { type Command, InvalidArgumentError, Option } from "commander";
import { formatEpsilon } from "#src/learning/formats/modelCost.ts";
import { quotePath } from "#src/shell.ts";
import { metricsText, modelCaveat, scoreText } from "#src/techniques/training/evaluation/metricText.ts";
import { modelFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelDetail, ModelFormat } from "../../api/jobs/models.ts";
import { parsePositive } from "../common/arguments.ts";
import { jobIdOf, namedModels } from "../common/names.ts";
import type { Bind } from "../common/session.ts";
import { bytesText, figure, printable, shortId, table, timeText } from "../common/text.ts";
import type { WrittenFile } from "../models/modelExport.ts";
import { modelWarnings, warnAboutModel } from "../models/modelWarnings.ts";
import { registerEvaluate } from "./evaluate.ts";
import { chooseFit, createAnalysisOption, createHorizonsOption, registerPredict } from "./predict.ts";

export function registerModel(program: Command, bind: Bind): void {
	const model = program.command("model").description("inspect, evaluate and export trained models");

	bind(model.command("ls").description("list models"), async ({ client, out }) => {
		const answer = await (await client()).call("model.list", {});
		out.result(answer, ({ models }) =>
			table(
				[
					"MODEL",
					"JOB",
					"NAME",
					"ROUND",
					"PARAMETERS",
					"TEST METRICS",
					"EPSILON",
					"DELTA",
					"CREATED",
					"UNIT",
				],
				models.map((one) => [
					one.id,
					shortId(one.job),
					one.analysis ? `${one.name} (${one.analysis.name ?? one.analysis.kind})` : one.name,
					one.round,
					one.parameterCount,
					[scoreText(one), modelCaveat(one)].filter(Boolean).join(", "),
					formatEpsilon(one.cost),
					one.delta,
					timeText(one.createdAt),
					one.unit,
				]),
				"No models yet.",
				out.colors.bold,
			),
		);
		for (const { job, erasureWarning } of answer.models)
			if (erasureWarning !== undefined) out.note(`warning: ${shortId(job)}: ${erasureWarning}`);
	});

	bind<{ round?: Round; analysis?: string }>(
		model
			.command("show <job>")
			.description(
				"show the model card of a job's latest model, its checkpoints, and the personalized model's metrics",
			)
			.addOption(roundOption())
			.addOption(createAnalysisOption()),
		async ({ client, out }, [job = ""], { round, analysis }) => {
			const answer = await (await client()).call("model.show", {
				job,
				...(round && { round }),
				...(analysis !== undefined && { analysis }),
			});
			out.result(answer, ({ card, checkpoints, personal }) =>
				[card, checkpoints && checkpointsText(checkpoints), personal && personalText(personal)]
					.filter(Boolean)
					.join("\n"),
			);
			warnAboutModel(out, answer);

			const { bucketLegend } = await import("../models/bucketLegend.ts");
			if (!out.json) for (const line of await bucketLegend(await client(), answer)) out.note(line);
		},
	);

	registerEvaluate(model, bind);

	bind(
		model
			.command("import <file>")
			.description(
				"import a model (.onnx, .safetensors or a LayersModel's model.json) to continue training it",
			),
		async ({ client, out }, [file = ""]) => {
			const answer = await (await client()).call("model.import", { path: resolve(file) });
			if (answer.warning !== undefined) out.note(`warning: ${answer.warning}`);
			const { stringify } = await import("yaml");
			out.result(answer, ({ parameterCount, features, task, model: choice, data }) =>
				[
					`${parameterCount} parameters, ${features} features, ${task}. To start a job from this model, add this to the job file:`,
					"",
					stringify({ data, model: choice }).trimEnd(),
				].join("\n"),
			);
		},
	);

	bind<{
		format?: ModelFormat;
		output: string;
		force?: boolean;
		personal?: boolean;
		ownNames?: boolean;
		round?: Round;
		horizons?: number[];
		analysis?: string;
	}>(
		model
			.command("export <job>")
			.description("export a job's latest model, or a checkpoint")
			.addOption(roundOption())
			.addOption(formatOption("file format"))
			.addOption(createHorizonsOption())
			.addOption(createAnalysisOption())
			.option("--output <directory>", "output directory", ".")
			.option("--personal", "use this organization's personalized model instead of the global model")
			.option(
				"--own-names",
				"label unnamed categories with their names from your private data; do not share such an export",
			)
			.option("--force", "overwrite existing files"),
		async (
			{ client, out },
			[named = ""],
			{ format: given, output, force, personal, ownNames, round, horizons, analysis },
		) => {
			const { defaultFormatOf, exportModel } = await import("../models/modelExport.ts");
			const { exportWarnings } = await import("../models/exportWarnings.ts");
			const node = await client();
			const chosen = await chooseFit(node, named, analysis);
			const job = round === undefined ? chosen : (await node.call("model.show", { job: chosen, round })).id;
			const format = given ?? (await defaultFormatOf(node, job));
			const request = {
				job,
				format,
				directory: output,
				replace: force === true,
				personal: personal === true,
				...(horizons && { horizons }),
				...(ownNames && { ownNames }),
			};
			// Only the export knows its round, because the job may have advanced by the next call.
			const warnings: string[] = [];
			const written = await exportModel(node, request, (given) => warnings.push(...modelWarnings(given)));
			const isDefault = personal !== true && horizons === undefined;
			warnings.push(...(await exportWarnings(node, job, format, isDefault ? written : [])));
			for (const warning of warnings) out.note(`warning: ${warning}`);
			out.result({ files: written, ...(warnings.length === 0 ? {} : { warnings }) }, filesText);
		},
	);

	bind<{ format?: ModelFormat; output?: string; note?: string; force?: boolean }>(
		model
			.command("encrypt <file-or-job>")
			.alias("seal")
			.description(
				"encrypt a file or a job's latest model so that decryption needs a threshold number of members",
			)
			.addOption(formatOption("file format of a job's model"))
			.option("--output <file>", "output file (default: NAME.sealed)")
			.option("--note <text>", "note for the members who approve decryption; it is not encrypted")
			.option("--force", "overwrite an existing file"),
		async ({ client, out }, [given = ""], { format, output, note, force }) => {
			const what = existsSync(given)
				? { file: given }
				: { job: await jobIdOf({ client, out }, given, { list: namedModels }), format };
			const { sealToFederation } = await import("../models/encryption.ts");
			const sealed = await sealToFederation(await client(), {
				what,
				onWarnings: (warnings) => warnAboutModel(out, warnings),
				output,
				note,
				replace: force === true,
			});
			out.result(
				sealed,
				({ path, sizeBytes, threshold, holders }) =>
					`${path}  ${bytesText(sizeBytes)}\nDecryption requires ${threshold} of ${holders} organizations: \`althing model decrypt ${quotePath(path)}\``,
			);
			const { unconfirmed } = await (await client()).call("federation.show", {});
			if (unconfirmed)
				out.note(`Do not share the file yet: the founder may hold the whole key. ${unconfirmed}`);
		},
	);

	bind<{ output: string; timeout?: number; force?: boolean }>(
		model
			.command("decrypt <file>")
			.alias("open")
			.description("ask the members to decrypt a file, and save the decrypted contents")
			.option("--output <directory>", "output directory", ".")
			.option(
				"--timeout <seconds>",
				"how long to wait for approval (exit code 7 on timeout); the request stays open",
				parsePositive,
			)
			.option("--force", "overwrite existing files"),
		async ({ client, out }, [path = ""], { output, timeout, force }) => {
			const [{ openSealed }, { openingLine }] = await Promise.all([
				import("../models/encryption.ts"),
				import("./decryption.ts"),
			]);
			const files = await openSealed(await client(), {
				path,
				directory: output,
				replace: force === true,
				timeoutSeconds: timeout,
				onProgress: (view) => out.note(openingLine(view)),
			});
			out.result({ files }, filesText);
		},
	);

	registerPredict(model, bind);
}

function filesText({ files }: { readonly files: readonly WrittenFile[] }): string {
	return files.map((file) => `${file.path}  ${bytesText(file.sizeBytes)}  sha256 ${file.sha256}`).join("\n");
}

function personalText({
	id,
	records,
	measured: reported,
	...complete
}: NonNullable<ModelDetail["personal"]>): string {
	const { personal, common } = reported ?? complete;
	if (personal === undefined)
		return `Personalized model: ${id}. It has no metrics yet, or your role may not see them.`;
	function figures({ accuracy, loss, error }: NonNullable<typeof personal>): string {
		if (error !== undefined) return `error ${figure(error)}`;
		const measured = Object.entries({ accuracy, loss }).filter(([, value]) => value !== undefined);
		return measured.map(([name, value]) => `${name} ${figure(value)}`).join(", ") || "not measured";
	}
	const beside = common === undefined ? "" : `; global model: ${figures(common)}`;
	return `Personalized model: ${id}. On ${records} local test records: ${figures(personal)}${beside}.`;
}

type Round = number | "best";

function roundOption(): Option {
	return new Option(
		"--round <round>",
		"use the checkpoint from this round, or `best` for the best one",
	).argParser((text): Round => {
		if (text === "best") return text;
		if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
		throw new InvalidArgumentError("Expected the number of a round, or `best`.");
	});
}

function checkpointsText(checkpoints: NonNullable<ModelDetail["checkpoints"]>): string {
	const rows = checkpoints.map((one) => [
		`${one.round}${one.best ? " (best)" : ""}`,
		printable(metricsText(one) ?? "-"),
		one.hash,
	]);
	return `Checkpoints on this node, for --round and for model.start:\n${table(["ROUND", "METRICS", "HASH"], rows, "")}`;
}

function formatOption(about: string): Option {
	return new Option(
		"--format <format>",
		`${about} (default: onnx, or safetensors for a trainer's model)`,
	).choices(modelFormats);
}
