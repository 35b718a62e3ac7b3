/** A data scientist's way from the New job form to a result, in Chromium, on public tables. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Role } from "#node/api/common.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { references } from "../../src/techniques/study/survival/tables.ts";
import type { Fleet } from "../fleet.ts";
import { writeExport } from "../patientExports.ts";
import { CHROMIUM, launchChromium, setLook, settled, violations, visit, watchedContext } from "./browser.ts";
import { foundClinics } from "./clinics.ts";
import { ORGANIZATIONS } from "./federation.ts";
import { studyCases } from "./studyCases.ts";

type Part = Page | Locator;

const button = (part: Part, name: string) => part.getByRole("button", { name, exact: true });
const field = (part: Part, label: string) => part.getByLabel(label, { exact: true });
const section = (page: Page, name: string) =>
	page.locator("section.card", { has: page.getByRole("heading", { name }) });

async function choose(part: Part, choices: Record<string, string>): Promise<void> {
	for (const [label, option] of Object.entries(choices))
		await field(part, label).selectOption({ label: option });
}

async function toggle(part: Part, ...names: string[]): Promise<void> {
	for (const name of names) await part.getByRole("checkbox", { name, exact: true }).click();
}

async function addAnalysis(page: Page, number: number, choices: Record<string, string>): Promise<Locator> {
	await button(page, "Add an analysis").click();
	const analysis = section(page, `Analysis ${number}`);
	await choose(analysis, choices);
	return analysis;
}

/** Resolves with the job's id. */
async function submit(page: Page): Promise<string> {
	await button(page, "Submit").click();
	await button(page.getByRole("dialog"), "Submit").click();
	await page.waitForURL(/#\/jobs\//);
	return page.url().split("/").at(-1)!;
}

describe.skipIf(CHROMIUM === undefined)("the New job form", () => {
	const faults: string[] = [];
	let browser: Browser;
	let fleet: Fleet;
	beforeAll(async () => {
		browser = await launchChromium();
		fleet = await foundClinics();
	});
	afterAll(async () => {
		await browser?.close();
		await fleet?.end();
	});
	afterEach(() => expect(faults.splice(0)).toEqual([]));

	async function signIn(node: number, role: Role): Promise<Page> {
		const page = await (await watchedContext(browser, faults)).newPage();
		await page.goto((await fleet.node(node).call("dashboard.link", { role })).url);
		await settled(page);
		return page;
	}

	async function openForm(node: number): Promise<Page> {
		const page = await signIn(node, "data_scientist");
		await visit(page, "#/new-job");
		return page;
	}

	async function approveLast(job: string): Promise<void> {
		await fleet.node(2).untilEvent("job.approval_wanted", (event) => event.job === job);
		await fleet.node(2).call("job.approve", { job });
	}

	it("builds a study whose Cox model is R's", { tags: "slow" }, async () => {
		await using page = await openForm(0);
		await choose(page, { Dataset: "gbsg2", Technique: "Study", Results: "Exact", Groups: "hormone therapy" });
		await field(page, "Purpose").fill("Estimate the effect of hormone therapy");
		await page.getByText("Analysis 1, Columns: Choose at least one.").waitFor();
		expect(await button(page, "Submit").isDisabled()).toBe(true);
		await toggle(page, "age", "grade");

		const followUp = { Time: "days", Event: "recurred" };
		await addAnalysis(page, 2, { Kind: "Linear regression" });
		await addAnalysis(page, 3, { Kind: "Kaplan-Meier curves", ...followUp, Groups: "hormone therapy" });
		const cox = await addAnalysis(page, 4, { Kind: "Cox regression", ...followUp });
		await toggle(cox, "hormone therapy", "age", 'size "mm"', "grade", "`positive` nodes", "孕激素受体");
		await button(section(page, "Analysis 2"), "Remove").click();
		await page.getByText("Ready to submit").waitFor();
		await setLook(page, "phone");
		expect(await violations(page)).toEqual([]);
		await setLook(page, "light");

		const job = await submit(page);
		await page.locator(".job-now", { hasText: ORGANIZATIONS[2] }).waitFor();
		await approveLast(job);
		const { spec, answer } = await fleet.node(0).untilCompleted(job);
		expect(spec).toMatchObject({
			description: "Estimate the effect of hormone therapy",
			waitFor: "all",
			expires: "14d",
		});
		const estimates = references.cox.gbsg2!.estimates!;
		expect((answer as unknown as StudyAnswer).analyses[2]).toMatchObject({
			coefficients: estimates.map((estimate) => ({ estimate: expect.closeTo(estimate, 7) })),
		});

		await button(page, "Open all").click();
		await section(page, "Analysis 1").getByText("53.0 [46.0, 61.0]").waitFor();
		await section(page, "Analysis 2").getByRole("img").waitFor();
		const rows = section(page, "Analysis 3").getByRole("table").first().getByRole("row");
		expect(await rows.filter({ hasText: /^yes/ }).textContent()).toContain(
			Math.exp(estimates[0]!).toFixed(2),
		);
		const [report] = await Promise.all([page.waitForEvent("download"), button(page, "PDF").click()]);
		expect(report.suggestedFilename()).toMatch(/\.pdf$/);
		expect(await violations(page)).toEqual([]);

		await visit(page, "#/models");
		await page
			.getByRole("row", { name: /Surv\(days, recurred\)/ })
			.getByRole("link")
			.click();
		await page.getByText("Analysis 3 of a study").waitFor();
		await button(page, "ONNX").click();
		await button(page, "model.onnx").waitFor();
		expect(await violations(page)).toEqual([]);
	});

	studyCases(
		() => fleet,
		() => signIn(2, "privacy_officer"),
	);

	it("trains a model on the chosen label and features", { tags: "slow" }, async () => {
		await using page = await openForm(0);
		await choose(page, { Dataset: "rotterdam" });
		await field(page, "Label").selectOption("death");
		await toggle(page, "year", "rtime", "recur", "dtime");
		expect(await field(page, "Model").inputValue()).toBe("automatic");
		await page.getByText("Model: additive, because it is the default.").waitFor();
		await choose(page, { Model: "Logistic regression" });
		await field(page, "Rounds").fill("2");
		await choose(page, { "Wait for": "Named members" });
		await toggle(page, ORGANIZATIONS[2]);

		const job = await submit(page);
		await approveLast(job);
		const { spec } = await fleet.node(0).untilCompleted(job);
		expect(spec).toMatchObject({
			waitFor: [fleet.node(2).peer],
			model: { kind: "logistic_regression" },
			data: {
				label: "death",
				features: ["age", "meno", "size", "grade", "nodes", "pgr", "er", "hormon", "chemo"],
			},
		});
		await page.getByRole("main").getByRole("link", { name: "Model", exact: true }).waitFor();
	});

	it("trains a survival model without noise, and shows its progress and curves", {
		tags: "slow",
	}, async () => {
		await using page = await openForm(0);
		await choose(page, { Dataset: "gbsg2", Technique: "Local training" });
		await page.getByText("not offered, because only an admin may run local training").waitFor();
		await choose(page, { Technique: "Federated learning", Predict: "The time to an event" });
		await page.getByText("Time: Choose a column.").waitFor();
		await choose(page, { Time: "days", Event: "recurred", Protection: "No noise" });
		await field(page, "Horizons").fill("365, 1825");
		await page.getByText("Every participant sees exact sums over all members’ records").waitFor();
		await page.getByText("Model: boosted_splines, because").waitFor();
		expect(await violations(page)).toEqual([]);

		const job = await submit(page);
		await approveLast(job);
		await page.getByText(/(fitting splines|adding trees), .* left/).waitFor();
		await fleet.node(0).untilCompleted(job);
		await section(page, "Quality on the test set").getByText("concordance").first().waitFor();
		await visit(page, `#/models/${job}`);
		await page.getByText("Concordance", { exact: true }).first().waitFor();
		await section(page, "Curves").getByRole("img").first().waitFor();
		expect(await violations(page)).toEqual([]);
	});

	it("maps a member's file, and trains again on a new one", { tags: "slow", timeout: 300_000 }, async () => {
		const [proposer, other, member] = [fleet.node(0), fleet.node(1), fleet.node(2)];
		const pathAt = ({ directory }: typeof proposer, name = "patients.csv") => join(directory, name);
		await writeExport(pathAt(proposer), 1);
		const terms = { label: "died", exact: true, federation: true, name: "deaths" };
		const file = { path: pathAt(proposer), ignore: ["days"] };
		const waitFor = [other.peer, member.peer];
		const job = (await proposer.call("train.start", { file, ...terms, waitFor })).proposed!.training!;
		for (const node of [other, member])
			await node.untilEvent("job.approval_wanted", (event) => event.job === job);
		await other.call("job.file", { job, path: await writeExport(pathAt(other), 2) });
		await other.call("job.approve", { job });

		await using request = await signIn(2, "admin");
		await visit(request, `#/requests/${job}`);
		await button(request, "Select the file").click();
		await field(request, "Data file").fill(await writeExport(pathAt(member), 3, "foreign"));
		await button(request, "Check the file").click();
		await request
			.getByRole("row", { name: /weight_lb/ })
			.first()
			.waitFor();
		expect(await violations(request)).toEqual([]);
		await button(request, "Accept the mapping").click();
		await request.getByText("The file is registered.").waitFor();
		await button(request, "Approve").click();
		await button(request.getByRole("dialog"), "Approve").click();
		await proposer.untilCompleted(job, 180_000);

		await using page = await signIn(0, "admin");
		await visit(page, `#/models/${job}`);
		await page.getByText("AUC", { exact: true }).first().waitFor();
		await section(page, "Curves").getByRole("img").first().waitFor();
		await visit(page, "#/new-job");
		await choose(page, { Dataset: "deaths" });
		await page.getByText("Add new records to deaths").waitFor();
		await button(page, "Train again").click();
		// Only a name differs, because a delivery with many recoded columns is refused.
		const march = await writeExport(pathAt(proposer, "march.csv"), 4);
		await writeFile(march, (await readFile(march, "utf8")).replace("sex", "Gender"));
		await field(page, "New file").fill(march);
		await button(page.getByRole("dialog"), "Train again").click();
		await button(page, "Accept the mapping and train").waitFor();
		expect(await violations(page)).toEqual([]);
		await button(page, "Accept the mapping and train").click();

		const repeated = await proposer.until("the new job", async () =>
			(await proposer.call("job.list", {})).jobs.find(({ id, name }) => name === "deaths" && id !== job),
		);
		expect((await proposer.call("job.show", { job: repeated.id })).spec).toMatchObject({
			privacy: { mechanism: "none" },
		});
		expect((await proposer.call("data.show", { name: "deaths" })).deliveries?.at(-1)?.last).toBe(2);
		await proposer.call("job.abort", { job: repeated.id });
	});

	it("builds a study from a schema that only other members have", { tags: "slow" }, async () => {
		await using page = await openForm(3);
		await choose(page, { Dataset: "gbsg2 (at other members)", Technique: "Study", Results: "Exact" });
		await choose(page, {
			Kind: "Logistic regression",
			Outcome: "recurred",
			"Adjustment for site": "Fixed intercepts",
		});
		await toggle(page, "age");
		await field(page, "Cohort").fill(`"hormone therapy" = 'yes'`);
		await page.getByText("so it uses the schema published by").first().waitFor();

		const job = await submit(page);
		await approveLast(job);
		const { answer } = await fleet.node(3).untilCompleted(job);
		expect(answer).toMatchObject({
			analyses: [{ records: 246, formula: "recurred ~ age + strata(site())" }],
		});
	});
});
