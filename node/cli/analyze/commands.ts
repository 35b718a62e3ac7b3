/**
 * Implements `althing analyze` and `althing tune target`: runs a hyperparameter sweep, writes its files and
 * prints the result.
 */
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { htmlOf } from "#src/analysis/presentation/html.ts";
import type { Report } from "#src/analysis/presentation/report.ts";
import {
	benchmarkReport,
	paretoReport,
	sensitivityReport,
	tuningReport,
} from "#src/analysis/presentation/reports.ts";
import { caveatsOf, sourceText } from "#src/analysis/presentation/wording.ts";
import { sizedFor } from "#src/analysis/simulation/simulatedJob.ts";
import { type Curve, curveOf } from "#src/analysis/sweeps/curve.ts";
import { paretoOf } from "#src/analysis/sweeps/pareto.ts";
import { sensitivityOf } from "#src/analysis/sweeps/sensitivity.ts";
import { jobAt, privacyOf } from "#src/analysis/sweeps/setting.ts";
import type { Space } from "#src/analysis/sweeps/space.ts";
import type { Sweep } from "#src/analysis/sweeps/sweep.ts";
import { tuneFor } from "#src/analysis/sweeps/target.ts";
import { tunedFile } from "#src/analysis/sweeps/tunedFile.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { SERIES } from "#src/charts/colors.ts";
import { quotePath } from "#src/shell.ts";
import { TrialLog } from "../../analysis/sweeps/trialLog.ts";
import { createTrialPool } from "../../analysis/sweeps/trialPool.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Output } from "../common/output.ts";
import { makeOutputFolder, writeInPlace, writeWhole } from "../common/outputFiles.ts";
import type { Outcome } from "../common/session.ts";
import { csvText, printable, table } from "../common/text.ts";
import type {
	LevelOptions,
	SearchOptions,
	SensitivityOptions,
	StudyOptions,
	TargetOptions,
} from "./options.ts";
import { progressOf } from "./progress.ts";
import { readStudy, type Study } from "./study.ts";

export async function pareto(out: Output, paths: string[], options: SearchOptions): Promise<void> {
	const study = await readStudy(paths, options, levelsIn(options));
	const found = await sweeping(out, study, options, ([sweep]) => paretoOf(sweep!, options));
	await publish(out, join(folderOf(study, options), "pareto"), found, paretoReport(study.conditions, found));
}

export async function sensitivity(out: Output, paths: string[], options: SensitivityOptions): Promise<void> {
	const study = await readStudy(paths, options, levelsIn(options));
	const found = await sweeping(out, study, options, ([sweep]) => sensitivityOf(sweep!, options.samples));
	await publish(
		out,
		join(folderOf(study, options), "sensitivity"),
		found,
		sensitivityReport(study.conditions, found),
	);
}

export async function benchmark(out: Output, paths: string[], options: SearchOptions): Promise<void> {
	if (paths.length > SERIES.length)
		throw new AlthingError(
			"usage.invalid",
			`A benchmark compares up to ${SERIES.length} jobs. Split them across several benchmarks.`,
		);
	const study = await readStudy(paths, options, levelsIn(options));
	const curves: (Curve & { job: string })[] = [];
	await sweeping(out, study, options, async (sweeps) => {
		for (const sweep of sweeps) curves.push({ job: sweep.job.name, ...(await curveOf(sweep, options)) });
	});
	await publish(
		out,
		join(folderOf(study, options), "benchmark"),
		{ curves },
		benchmarkReport(study.conditions, curves),
	);
}

export async function target(out: Output, paths: string[], options: TargetOptions): Promise<Outcome> {
	const study = await readStudy(
		paths,
		options,
		options.epsilon === undefined ? {} : { epsilon: [options.epsilon] },
	);
	const { conditions } = study;
	const { text, job } = study.files[0]!;
	const aim = { epsilon: options.epsilon ?? privacyOf(job).epsilon, score: options.accuracy };
	const found = await sweeping(out, study, options, ([sweep]) => tuneFor(sweep!, aim, options));
	const report = tuningReport(conditions, aim, found);
	// The job file targets the real dataset, which may be larger than the simulated one.
	const tuned = sizedFor(
		jobAt(job, { ...found.tuned.setting, noiseMultiplier: undefined }),
		conditions.intendedRecords ?? conditions.trainingRecords,
		conditions.jobs[0]!.who.participants,
	);
	const heading = [`Tuned on ${sourceText(conditions)}.`, ...report.findings, ...caveatsOf(conditions)];
	const yaml = tunedFile(text, job, tuned, heading.map(printable));
	parseAnyJob(yaml, "the tuned job");
	const stem = join(folderOf(study, options), "tuned");
	await publish(out, stem, { target: aim, ...found }, report, yaml);
	if (!found.isConfirmed) return exitCodes.failed;
	out.note(`Next: althing job plan ${quotePath(`${stem}.yaml`)}`);
}

function levelsIn({ epsilon, noise }: LevelOptions): Space {
	return noise === undefined ? { epsilon } : { noiseMultiplier: noise };
}

function folderOf({ files }: Study, { out }: StudyOptions): string {
	return out ?? `${files[0]!.job.name}-analysis`;
}

/** Runs `analysis` with one sweep per job of the study, then stops the trial pool. */
async function sweeping<Found>(
	out: Output,
	study: Study,
	options: StudyOptions,
	analysis: (sweeps: Sweep[]) => Promise<Found>,
): Promise<Found> {
	const { files, records, groupColumn, conditions } = study;
	const { trainingRecords, score } = conditions;
	const folder = folderOf(study, options);
	const log = await writing(folder, async () => {
		const path = join(folder, "trials.jsonl");
		await makeOutputFolder(folder);
		await writeInPlace(path, "", { flag: "a" });
		return new TrialLog(path);
	});
	const pool = createTrialPool(records, log, options.threads ?? availableParallelism());
	const sweeps = files.map(({ job }, i): Sweep => {
		const { who, space } = conditions.jobs[i]!;
		const run: Sweep["run"] = (stage, requests) =>
			pool.run(
				requests.map((request) => ({ ...request, job, who, trainingRecords, groupColumn })),
				out.json ? () => {} : progressOf(files.length > 1 ? `${job.name}, ${stage}` : stage, process.stderr),
			);
		return { job, space, score, run };
	});
	// No signal handler is needed, because each trial is logged as soon as it finishes.
	out.note(printable(`Training on ${sourceText(conditions)}. No budget is spent.`));
	out.note(
		printable(`Finished trials are saved in ${folder}. After Ctrl-C, run the same command to resume.`),
	);
	try {
		return await analysis(sweeps);
	} finally {
		await pool.stop();
	}
}

/**
 * Writes a report in every format and prints its summary.
 * @param stem path of the files, without an extension
 */
async function publish(
	out: Output,
	stem: string,
	found: object,
	report: Report,
	yaml?: string,
): Promise<void> {
	const { conditions, findings, tables } = report;
	const result = { conditions, caveats: caveatsOf(conditions), ...found };
	const columns = [...new Set(report.rows.flatMap(Object.keys))];
	const contents = {
		yaml,
		html: htmlOf(report),
		svg: report.svg,
		csv: `${csvText([columns, ...report.rows.map((row) => columns.map((column) => row[column]))])}\r\n`,
		json: `${JSON.stringify(result, null, "\t")}\n`,
	};
	const files: string[] = [];
	for (const [ending, content] of Object.entries(contents)) {
		if (content === undefined) continue;
		const path = `${stem}.${ending}`;
		await writing(path, () => writeWhole(path, content));
		files.push(path);
	}
	out.result({ ...result, files }, () =>
		[
			...tables
				.filter(({ isDetail }) => !isDetail)
				.map(({ title, headers, rows }) => `\n${out.colors.bold(title)}\n${table(headers, rows, "none")}`),
			"",
			...[...findings, ...result.caveats, "", ...files.map((path) => `Wrote ${path}`)].map(printable),
		].join("\n"),
	);
}

async function writing<Result>(path: string, write: () => Result | Promise<Result>): Promise<Result> {
	try {
		return await write();
	} catch (cause) {
		if (hasCode(cause, "usage.unwritable_file")) throw cause;
		const reason = (cause as NodeJS.ErrnoException).code ?? String(cause);
		const message = `Cannot write ${path}: ${reason}. Choose another folder with --out.`;
		throw new AlthingError("usage.unwritable_file", message, { path, reason }, { cause });
	}
}
