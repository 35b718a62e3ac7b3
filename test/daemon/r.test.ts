/** What organizations do from R: fit a generalized linear model together, run studies, ask for aggregates, follow jobs. */
import { execFile, spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 180_000;
const HAS_R =
	spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('httr2'), requireNamespace('testthat'))"])
		.status === 0;
const ROOT = join(import.meta.dirname, "../..");
const CODE = join(import.meta.dirname, "fixtures/r-trainer");
/** By glm() on all records. */
const POOLED = [
	{ estimate: -19.849417, error: 1.773945 },
	{ estimate: 1.0571018, error: 0.1014806 },
	{ estimate: 0.21814101, error: 0.03706602 },
];
const run = promisify(execFile);

let library: string;
let fleet: Fleet;

/** Every third record of a shipped table, from a place on. */
async function thirdOf(name: string, index: number): Promise<string> {
	const table = gunzipSync(await readFile(join(ROOT, `data/${name}.csv.gz`)));
	const [head, ...rows] = table.toString().trim().split("\n");
	return `${[head, ...rows.filter((_, row) => row % 3 === index)].join("\n")}\n`;
}

async function rscript(node: FleetNode, code: string): Promise<string> {
	const env = { ...process.env, R_LIBS: library, R_ENABLE_JIT: "0", ALTHING_DATA_DIR: node.directory };
	const script = join(node.directory, "script.R");
	await writeFile(script, code);
	const { stdout } = await run("Rscript", [script], { env, cwd: node.directory }).catch((error) => {
		// testthat reports its failures on the standard output.
		throw new Error(`${error.message}${error.stdout}`);
	});
	return stdout;
}

/**
 * Fits the fixture's model in a job, and prints coefficients, standard errors and the number of records.
 * @param job R code that makes one to be submitted; "NULL" waits for another organization's
 */
async function fitAt(node: FleetNode, job: string): Promise<Fit> {
	const code = `source("${CODE}/model.R")
		fit <- althing_train("tumours", model, read.csv("breast-cancer.csv"), job = ${job})
		errors <- if (!is.null(fit$vcov)) sqrt(diag(fit$vcov))
		cat(jsonlite::toJSON(list(coefficients = coef(fit), errors = errors, records = fit$records, job = fit$job, converged = fit$converged), digits = NA))`;
	return JSON.parse(await rscript(node, code)) as Fit;
}

interface Fit {
	readonly coefficients: readonly number[];
	readonly errors: readonly number[];
	readonly records: readonly number[];
	readonly job: readonly [string];
	readonly converged: readonly [boolean];
}

/** All organizations' fits, in a job that the first one submits when the others wait. */
async function fitTogether(job: string): Promise<Fit[]> {
	const [first, ...others] = fleet.nodes as [FleetNode, ...FleetNode[]];
	const waiting = others.map((node) => fitAt(node, "NULL"));
	for (const node of others)
		await expect
			.poll(async () => (await node.call("data.list", {})).datasets.length === 3 && isAttached(node), {
				timeout: 30_000,
			})
			.toBe(true);
	const submitted = fitAt(first, job);
	await expect.poll(() => isAttached(first), { timeout: 30_000 }).toBe(true);
	// Without a privacy promise a person has to agree.
	for (const node of others) {
		const { job: proposed = "" } = await node.untilEvent("job.proposed");
		const { decision } = await node.call("job.show", { job: proposed });
		if (decision === "pending") await node.call("job.approve", { job: proposed });
	}
	return await Promise.all([submitted, ...waiting]);
}

async function isAttached(node: FleetNode): Promise<boolean> {
	return (await node.call("trainer.show", { name: "tumours" })).attached;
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
			await node.call("trainer.add", { name: "tumours", folder: CODE });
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

	it("organizations fit a model together, as if their records were in one place", {
		timeout: TEST_MS,
	}, async () => {
		const [exact, ...same] = await fitTogether('within(glm_job("tumours", model), training$rounds <- 10)');
		expect(same).toEqual([exact, exact]);
		expect(exact).toMatchObject({ records: [569], converged: [true] });
		for (const [index, { estimate, error }] of POOLED.entries()) {
			expect(Math.abs(exact!.coefficients[index]! - estimate)).toBeLessThan(1e-4 * error);
			expect(exact!.errors[index]! / error).toBeCloseTo(1, 4);
		}
		const { disclosure, history } = await fleet.node(1).call("job.show", { job: exact!.job[0] });
		expect(JSON.stringify(disclosure)).toContain("including the held-out ones");
		expect(JSON.stringify(history)).not.toMatch(/loss|accuracy/);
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
			cat(sum(grepl("flags study.*differ by 1 of your records", said)), grepl("no column", refused), isTRUE(all.equal(unname(coef(fit)), unname(coef(lm(mag ~ depth + zone, quakes))), 1e-5)), any(dir.exists(attr(node, "directories"))))`;
		expect(await rscript(fleet.node(0), code)).toMatch(/1 TRUE TRUE FALSE$/);
	});

	it("organizations fit a model with differential privacy, which all their records pay for", {
		timeout: TEST_MS,
	}, async () => {
		const [noisy, ...same] = await fitTogether('glm_job("tumours", model, epsilon = 8, records = 569)');
		expect(same).toEqual([noisy, noisy]);
		// The noise is the system's, and has about half a standard error here.
		for (const [index, { estimate, error }] of POOLED.entries())
			expect(Math.abs(noisy!.coefficients[index]! - estimate)).toBeLessThan(6 * error);
		expect(noisy?.errors).toEqual({});
		const { rows } = await fleet.node(1).call("budget.report", { job: noisy!.job[0] });
		expect(rows.map(({ partition }) => partition).sort()).toEqual(["heldOut", "train"]);
		for (const { epsilon } of rows) expect(epsilon).toBeGreaterThan(7);
	});

	it("a node is called, followed and asked for aggregates and a study", { timeout: TEST_MS }, async () => {
		const code = `testthat::test_dir("${ROOT}/sdk/r/tests/testthat", package = "althing", load_package = "installed", reporter = "summary")`;
		expect(await rscript(fleet.node(0), code)).toMatch(/DONE/);
	});
});
