/** Stores a finished study of the GBSG2 table for the tests of the R and Python packages. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { detailOfStudy } from "../test/src/techniques/study/presentation/jobDetail.ts";
import { finishedStudy } from "../test/src/techniques/study/presentation/studies.ts";

/** @param script R code that prints the JSON of the field `inR` */
export function storeSdkAnswers(file: string, analyses: readonly object[], script: string): void {
	const root = join(import.meta.dirname, "..");
	const inR = JSON.parse(String(execFileSync("Rscript", ["-"], { input: script, cwd: root })));
	const { id, state, technique, spec, participants, answer, presentation } = detailOfStudy(
		finishedStudy(analyses),
	);
	const stored = gzipSync(
		JSON.stringify({ id, state, technique, spec, participants, answer, presentation, inR }),
	);
	for (const folder of ["sdk/r/tests/testthat", "sdk/python/tests"])
		writeFileSync(join(root, folder, file), stored);
}
