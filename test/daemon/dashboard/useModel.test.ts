/**
 * A model's page in Chromium: evaluation, comparison, thresholds and predictions, as each role.
 * `ALTHING_PICTURES=FOLDER` saves a picture of each step.
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Role } from "#node/api/common.ts";
import { MAX_UPLOAD_BYTES, MAX_UPLOAD_REQUEST_BYTES } from "#node/api/jobs/uploadLimits.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { formatEstimate } from "#src/jobs/results/performance/shown.ts";
import type { Performance } from "#src/learning/performance/report.ts";
import { runCli } from "../../node/cli/cli.ts";
import { CHROMIUM, launchChromium, setLook, settled, violations, visit, watchedContext } from "./browser.ts";
import { type Centres, foundCentres } from "./centres.ts";
import { completeStudy } from "./study.ts";

const button = (part: Page | Locator, name: string) => part.getByRole("button", { name, exact: true });
const field = (page: Page, label: string) =>
	page.getByLabel(label, { exact: true }).filter({ visible: true });
const section = (page: Page, name: string) =>
	page.locator("section.card", { has: page.getByRole("heading", { name, exact: true }) });
const listSources = (page: Page) =>
	page.getByRole("group", { name: "Records" }).locator("label").allInnerTexts();
const listTabs = (page: Page) =>
	page.getByRole("navigation", { name: "Model" }).getByRole("link").allInnerTexts();
const flatten = (text: string) => text.replace(/\s+/g, " ").trim();

async function openTab(page: Page, name: string): Promise<void> {
	await page.getByRole("link", { name, exact: true }).click();
	await page.locator(".tabs [aria-current=true]", { hasText: name }).waitFor();
}

async function evaluate(page: Page): Promise<Locator> {
	const answered = page.waitForResponse(/\.(validate|evaluate)$/);
	await button(page, "Evaluate").click();
	const answer = await answered;
	expect(answer.ok(), await answer.text()).toBe(true);
	await section(page, "Result").waitFor();
	return section(page, "Result");
}

async function download(page: Page, name: string): Promise<string> {
	const [saved] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
	return readFile(await saved.path(), "utf8");
}

/** Checks the page's accessibility on a phone and in the dark, and leaves it as it was. */
async function checkLooks(page: Page, name: string): Promise<void> {
	const folder = process.env.ALTHING_PICTURES;
	for (const look of ["phone", "dark", "light"] as const) {
		await setLook(page, look);
		if (folder)
			await page.screenshot({ path: join(folder, `${name}-${look}.png`), fullPage: true, caret: "initial" });
		if (look !== "light") expect(await violations(page)).toEqual([]);
	}
}

describe.skipIf(CHROMIUM === undefined)("a model's page", { timeout: 180_000 }, () => {
	const faults: string[] = [];
	let browser: Browser;
	let folder: string;
	let centres: Centres;
	beforeAll(async () => {
		browser = await launchChromium();
		folder = await mkdtemp(join(tmpdir(), "althing-allowed-"));
		centres = await foundCentres(folder);
	}, 300_000);
	afterAll(async () => {
		await browser?.close();
		await centres?.fleet.end();
		await rm(folder, { recursive: true, force: true });
	});
	afterEach(async () => {
		expect(faults.splice(0)).toEqual([]);
		for (const { directory } of centres.fleet.nodes)
			expect(await readdir(join(directory, "copies"))).toEqual([]);
	});

	async function open(role: Role, model: string, node = 0): Promise<Page> {
		const page = await (await watchedContext(browser, faults)).newPage();
		await page.goto((await centres.fleet.node(node).call("dashboard.link", { role })).url);
		await settled(page);
		await visit(page, `#/models/${model}`);
		return page;
	}

	async function connectAs(role: Role): Promise<RpcClient> {
		const node = centres.fleet.node(0);
		const { token } = await node.call("token.create", { name: `as-${role}`, role });
		return createRpcClient({ endpoint: { socketPath: join(node.directory, "rpc.sock") }, token });
	}

	async function predictInTerminal(...args: string[]): Promise<string> {
		const command = ["--data-dir", centres.fleet.node(0).directory, "model", "predict", ...args, "--csv"];
		const { code, stdout, stderr } = await runCli(command);
		expect(code, stderr).toBe(0);
		return stdout;
	}

	/** Writes the new file with a change, and returns its path. */
	async function writeChanged(name: string, change: (text: string) => string): Promise<string> {
		const path = join(centres.fleet.base, name);
		await writeFile(path, change(await readFile(centres.newFile, "utf8")));
		return path;
	}

	it("takes a data scientist from a labeled file to decisions at a threshold", async () => {
		const { training: job, newFile, fleet } = centres;
		await using page = await open("data_scientist", job);
		await checkLooks(page, "overview");
		await openTab(page, "Threshold and predictions");
		const chooser = section(page, "Choose a threshold");
		await chooser.getByText("Measured on the training’s test set").waitFor();
		await button(chooser, "0.3").click();
		const { test } = (await fleet.node(0).call("job.show", { job })).answer as unknown as {
			test: Performance;
		};
		await chooser
			.getByText(formatEstimate(test.thresholds!.find((one) => one.threshold === 0.3)!.sensitivity!))
			.waitFor();

		await openTab(page, "Evaluate");
		expect((await listSources(page)).map(flatten)).toEqual([
			"A file on this computer",
			"All members’ records",
		]);
		await field(page, "Labeled file").setInputFiles(newFile);
		await field(page, "Subgroups").fill("age:18,55,100");
		await field(page, "Compare with").selectOption("A column of my scores");
		await field(page, "Column of scores").fill("old_score");
		const result = await evaluate(page);

		const asked = { job, path: newFile, againstColumn: "old_score", thresholds: [0.35] };
		const expected = await fleet.node(0).call("model.validate", asked);
		await result.getByText(`745 rows of spring.csv, ${expected.events} of them`).waitFor();
		await result.getByText("did not check whether these rows were in the model's training data").waitFor();
		const auc = formatEstimate(expected.measures.auc!).replace(/[()]/g, "");
		await result.getByRole("row", { name: `AUC ${auc}`, exact: true }).waitFor();
		expect(await result.getByRole("row", { name: /^age/ }).count()).toBe(2);
		await result.getByText(expected.comparison!.summary).waitFor();
		await checkLooks(page, "evaluate");
		const report = await download(page, "HTML");
		expect(report).toContain("spring.csv");
		expect(report).toContain("did not check whether");
		expect(report).not.toContain(fleet.node(0).directory);

		await openTab(page, "Threshold and predictions");
		await field(page, "Threshold").fill("0.35");
		await chooser.getByText("No metrics have been computed at a threshold of 0.35.").waitFor();
		expect(await chooser.getByText("Sensitivity").count()).toBe(0);
		await button(page, "Measure at 0.35").click();
		await chooser.getByText("Sensitivity").waitFor();
		const [row] = expected.thresholds!;
		const { netBenefit } = expected.decisionCurve!.find(({ threshold }) => threshold === 0.35)!;
		const { sensitivity, specificity, positivePredictiveValue, negativePredictiveValue, positiveRate } = row!;
		expect((await chooser.locator(".stat > strong").allInnerTexts()).map(flatten)).toEqual(
			[
				sensitivity,
				specificity,
				positivePredictiveValue,
				negativePredictiveValue,
				positiveRate,
				netBenefit,
			].map((estimate) => formatEstimate(estimate!)),
		);

		await field(page, "File to predict").setInputFiles(newFile);
		const csv = await download(page, "Download CSV");
		expect(csv).toBe(await predictInTerminal(job, newFile, "--threshold", "0.35"));
		const lines = csv.trimEnd().split("\r\n").slice(1);
		expect(lines).toHaveLength(745);
		expect(lines.filter((line) => line.endsWith(",1")).length / 745).toBeCloseTo(positiveRate!.value, 12);
		await page.getByText('were ignored: "old_score"').waitFor();
		await checkLooks(page, "threshold");
		expect((await fleet.node(0).call("data.list", {})).datasets).toHaveLength(1);
	});

	it("names the page's own fields in its remedies, and refuses a large file before sending it", async () => {
		await using page = await open("data_scientist", `${centres.training}?tab=evaluate`);
		const coded = await writeChanged("coded.csv", (text) => text.replace(/,[01](,0\.\d+\n)/, ",9$1"));
		await field(page, "Labeled file").setInputFiles(coded);
		await button(page, "Evaluate").click();
		await page
			.getByRole("alert")
			.getByText("declare it as missing with the option “Missing values”")
			.waitFor();
		await page.getByText("How to read the file").first().click();
		await checkLooks(page, "error");
		await field(page, "Missing values").fill("death=9");
		await (await evaluate(page)).getByText("1 of 745 rows are left out").waitFor();

		await field(page, "Labeled file").setInputFiles(
			await writeChanged("large.csv", (text) => text.padEnd(MAX_UPLOAD_BYTES + 1)),
		);
		await button(page, "Evaluate").click();
		await page.getByRole("alert").getByText("large.csv is larger than the limit of 16 MiB").waitFor();
		expect(await section(page, "Result").count()).toBe(0);
	});

	it("offers an admin every kind of records, and warns of training rows", async () => {
		const { training, fits, ownFiles } = centres;
		await using page = await open("admin", `${training}?tab=evaluate`);
		expect(await listSources(page)).toHaveLength(5);
		await field(page, "Labeled file").setInputFiles(ownFiles[0]!);
		await (await evaluate(page)).getByText("too optimistic for new records").waitFor();

		await field(page, "A file on the node").check();
		await button(page, "spring.csv").click();
		await field(page, "Compare with").selectOption(fits.logistic);
		await (await evaluate(page)).getByText("745 rows of").waitFor();
		expect(await section(page, "Result").getByText("training data").count()).toBe(0);
		await section(page, "Comparison").getByRole("row", { name: /^AUC/ }).waitFor();
		expect(await download(page, "HTML")).toContain("spring.csv");

		await field(page, "A whole dataset").check();
		await (await evaluate(page)).getByText("746 rows of dataset rotterdam").waitFor();
		await field(page, "A dataset’s test set").check();
		await field(page, "Compare with").selectOption("A model fitted here");
		await (await evaluate(page)).getByText("of the test set of rotterdam").waitFor();
		await section(page, "Result").getByText("your own model").first().waitFor();
		await checkLooks(page, "admin");

		await openTab(page, "Threshold and predictions");
		await field(page, "File to predict").setInputFiles(centres.newFile);
		expect(await download(page, "Download CSV")).toBe(await predictInTerminal(training, centres.newFile));
	});

	it("reads a file through the dataset's mapping for an admin only", async () => {
		const { training, newFile } = centres;
		const local = await writeChanged("local.csv", (text) => text.replace("age", "age_years"));
		const expected = await predictInTerminal(training, newFile);
		await using admin = await open("admin", `${training}?tab=apply`, 1);
		await field(admin, "File to predict").setInputFiles(local);
		expect(await download(admin, "Download CSV")).toBe(expected);
		await admin.getByText("The file is read through the mapping of dataset rotterdam").waitFor();

		await using scientist = await open("data_scientist", `${training}?tab=apply`, 1);
		await field(scientist, "File to predict").setInputFiles(newFile);
		await scientist.getByRole("checkbox").check();
		expect(await download(scientist, "Download CSV")).toBe(expected);
		expect(await scientist.content()).not.toContain("age_years");
	});

	it("uses a study's fits, and keeps a row that one cannot predict", async () => {
		const { fits } = centres;
		const gap = await writeChanged("gap.csv", (text) => text.replace(/,(<=20|20-50|>50),/, ",huge,"));
		await using page = await open("data_scientist", `${fits.cox}?tab=evaluate`);
		await field(page, "Labeled file").setInputFiles(gap);
		await field(page, "Horizons").fill("1826");
		await (await evaluate(page)).getByRole("table", { name: /At time 1826/ }).waitFor();
		await checkLooks(page, "survival");

		await openTab(page, "Predictions");
		await field(page, "File to predict").setInputFiles(gap);
		await field(page, "Horizons").fill("1826");
		await field(page, "Threshold").fill("0.3");
		const csv = await download(page, "Download CSV");
		expect(csv).toBe(await predictInTerminal(fits.cox, gap, "--horizons", "1826", "--threshold", "0.3"));
		expect(csv.split("\r\n")[1]).toBe("1,,");
		await page.getByText("1 of 745 rows have no prediction").waitFor();

		await visit(page, `#/models/${fits.linear}?tab=evaluate`);
		await field(page, "Labeled file").setInputFiles(centres.newFile);
		await (await evaluate(page)).getByRole("row", { name: /^R squared/ }).waitFor();
		await visit(page, `#/models/${fits.logistic}`);
		expect(await listTabs(page)).toEqual(["Overview", "Evaluate", "Threshold and predictions"]);
	});

	it.each(["Without noise", "With noise"])("proposes an evaluation to all members: %s", async (privacy) => {
		await using page = await open("data_scientist", `${centres.training}?tab=evaluate`);
		await field(page, "All members’ records").check();
		await field(page, "Protection").selectOption(privacy);
		await checkLooks(page, "federation");
		await button(page, "Propose").click();
		await button(page.getByRole("dialog"), "Propose").click();
		await page.waitForURL(/#\/jobs\//);
		const job = page.url().split("/").at(-1)!;
		// Without noise, a person at each other member must approve it.
		await completeStudy(centres.fleet, job);
		const { promise } = await centres.fleet.node(0).untilCompleted(job);
		expect(promise?.epsilon).toBe(privacy === "With noise" ? 1 : undefined);
		await page.getByRole("row", { name: /^AUC/ }).first().waitFor();
		await checkLooks(page, `federated-${privacy.split(" ")[0]}`);
	});

	it("gives a privacy officer only datasets, and an auditor nothing", async () => {
		const { training: job } = centres;
		await using officer = await open("privacy_officer", `${job}?tab=evaluate`);
		expect(await listTabs(officer)).toEqual(["Overview", "Evaluate", "Threshold"]);
		expect((await listSources(officer)).map(flatten)).toEqual(["A whole dataset", "A dataset’s test set"]);
		expect(await officer.locator("[type=file]").count()).toBe(0);

		await using auditor = await open("auditor", `${job}?tab=evaluate`);
		await auditor.getByText("A data scientist or an admin can evaluate this model").waitFor();
		expect(await listTabs(auditor)).toEqual([]);
		expect(await auditor.locator("main form").count()).toBe(0);
	});

	it("enforces the same limits on calls", async () => {
		const { training: job, newFile, ownFiles } = centres;
		const upload = async (path: string) => ({ name: "../rows.csv", base64: await readFile(path, "base64") });
		const file = await upload(newFile);
		const refusal = (code: string) => ({ code });
		const [auditor, officer] = [await connectAs("auditor"), await connectAs("privacy_officer")];
		for (const client of [auditor, officer])
			for (const method of ["upload.validate", "upload.predict"] as const)
				await expect(client.call(method, { job, file })).rejects.toMatchObject(refusal("rpc.forbidden"));
		for (const method of ["model.validate", "model.proposeValidation"] as const)
			await expect(auditor.call(method, { job })).rejects.toMatchObject(refusal("rpc.forbidden"));

		const scientist = await connectAs("data_scientist");
		const validate = (params: object) => scientist.call("upload.validate", { job, file, ...params });
		// Training rows and new rows get the same warnings.
		const [seen, unseen] = [
			await validate({ file: await upload(ownFiles[0]!) }),
			await validate({ againstColumn: "old_score" }),
		];
		expect(seen.warnings).toEqual(unseen.warnings);
		expect([seen.overlapsTraining, unseen.overlapsTraining]).toEqual([undefined, undefined]);
		for (const params of [
			{ path: newFile },
			{ dataset: "rotterdam" },
			{ against: "own" },
			{ personal: true },
		])
			await expect(validate(params)).rejects.toMatchObject(refusal("rpc.invalid_params"));
		await expect(scientist.call("model.validate", { job })).rejects.toMatchObject(refusal("rpc.forbidden"));

		const other = { name: "other.csv", base64: btoa("a,b\n1,2\n") };
		for (const method of ["upload.validate", "upload.predict"] as const) {
			const error = await scientist.call(method, { job, file: other }).catch((thrown) => thrown);
			expect(error.message).toContain("other.csv");
			expect(JSON.stringify([error.message, error.facts])).not.toContain("copies");
		}
		const sized = (characters: number) =>
			validate({ file: { name: "a.csv", base64: "A".repeat(characters) } });
		await expect(sized(MAX_UPLOAD_REQUEST_BYTES - 2 ** 20)).rejects.toMatchObject(
			refusal("upload.too_large"),
		);
	});
});
