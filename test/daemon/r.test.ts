/** What organizations do from R: run studies, ask for aggregates, follow jobs and read stored fits. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { NORTH, openRemovedJobs, R_TRAINER_JOB } from "../released/removedJobs.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 180_000;
const HAS_R =
	spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('httr2'), requireNamespace('testthat'))"])
		.status === 0;
const ROOT = join(import.meta.dirname, "../..");
const run = promisify(execFile);

let library: string;
let fleet: Fleet;

/** Every third record of a shipped table, from a place on. */
async function thirdOf(name: string, index: number): Promise<string> {
	const table = gunzipSync(await readFile(join(ROOT, `data/${name}.csv.gz`)));
	const [head, ...rows] = table.toString().trim().split("\n");
	return `${[head, ...rows.filter((_, row) => row % 3 === index)].join("\n")}\n`;
}

async function rscript(node: Pick<FleetNode, "directory">, code: string): Promise<string> {
	const env = { ...process.env, R_LIBS: library, R_ENABLE_JIT: "0", ALTHING_DATA_DIR: node.directory };
	const script = join(node.directory, "script.R");
	await writeFile(script, code);
	const { stdout } = await run("Rscript", [script], { env, cwd: node.directory }).catch((error) => {
		// testthat reports its failures on the standard output.
		throw new Error(`${error.message}${error.stdout}`);
	});
	return stdout;
}

describe.skipIf(!HAS_R)("from R", () => {
	beforeAll(async () => {
		library = await mkdtemp(join(tmpdir(), "althing-r-"));
		const installed = run("R", [
			...["CMD", "INSTALL", "--no-docs", "--no-test-load", "--no-byte-compile"],
			...[`--library=${library}`, join(ROOT, "sdk/r")],
		]);
		fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 20, delta: 1e-5 } }));
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
		});
		for (const [index, node] of fleet.nodes.entries()) {
			for (const name of ["breast-cancer", "simulated-trial"]) {
				const path = join(node.directory, `${name}.csv`);
				await writeFile(path, await thirdOf(name, index));
				await node.call("data.add", { name, path, description: name });
			}
		}
		await installed;
	}, TEST_MS);

	afterAll(async () => {
		await fleet?.end();
		await rm(library, { recursive: true, force: true });
	});

	it("reads the fit that the R trainer of 0.5.0 left at a node", { timeout: TEST_MS }, async () => {
		const organizations = await openRemovedJobs();
		onTestFinished(() => organizations.end());
		const code = `library(althing)
			model <- glm_model(diagnosis ~ radius_mean + texture_mean, binomial(),
				bounds = list(radius_mean = c(5, 30), texture_mean = c(5, 40)), levels = list(diagnosis = c("benign", "malignant")))
			cat(sprintf("%.8f", coef(glm_result(althing_connect(), "${R_TRAINER_JOB}", model))))`;
		const directory = organizations.path(NORTH, "node");
		// As that release's althing_train() returned them.
		expect(await rscript({ directory }, code)).toBe("-19.84941368 1.05710165 0.21814100");
	});

	it("a data frame becomes a federation, until it is closed", { timeout: TEST_MS }, async () => {
		const code = `library(althing)
			command <- paste(shQuote(c("${process.execPath}", "${builtProgram("althing.mjs")}")), collapse = " ")
			refused <- tryCatch(althing_testnet(quakes, label = "size", command = command), usage.invalid = conditionMessage)
			quakes$zone <- factor(findInterval(quakes$lat, c(-25, -20)), c(2, 0, 1))
			node <- althing_testnet(quakes, nodes = 3, command = command)
			fit <- study_glm(node, mag ~ depth + zone, "records", gaussian)
			said <- capture.output(type = "message", fewer <- study_glm(node, mag ~ depth + zone, "records", gaussian, where = "mag < 6.3"))
			close(node)
			cat(sum(grepl("flags job.*differ by 1 of your records", said)), grepl("no column", refused), isTRUE(all.equal(unname(coef(fit)), unname(coef(lm(mag ~ depth + zone, quakes))), 1e-5)), any(dir.exists(attr(node, "directories"))))`;
		expect(await rscript(fleet.node(0), code)).toMatch(/1 TRUE TRUE FALSE$/);
	});

	it("a node is called, followed and asked for aggregates and a study", {
		timeout: 2 * TEST_MS,
	}, async () => {
		const training = {
			...digitsJob({ name: "tumours", set: "breast-cancer", rounds: 2 }),
			model: { kind: "logistic_regression" },
		};
		const { id } = await fleet.node(0).call("job.submit", { spec: training });
		await fleet.node(0).untilCompleted(id);
		const code = `testthat::test_dir("${ROOT}/sdk/r/tests/testthat", package = "althing", load_package = "installed", reporter = "summary")`;
		expect(await rscript(fleet.node(0), code)).toMatch(/DONE/);
	});
});
