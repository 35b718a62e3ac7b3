/** What a data scientist does: writes a job, follows it, compares it, and takes its model. */
import { readFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import { expect, it } from "vitest";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { digitsJob } from "../fleet.ts";
import { violations, visit } from "./browser.ts";
import { ORGANIZATIONS } from "./federation.ts";
import type { Stage } from "./stage.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const field = (page: Page, label: string) => page.getByLabel(label, { exact: true });
const rowsOf = (page: Page, name: string) =>
	page.getByRole("table", { name, exact: true }).locator("tbody tr");

async function downloaded(page: Page, name: string): Promise<Buffer> {
	const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
	return readFile(await download.path());
}

async function confirm(page: Page, name: string, state: string): Promise<void> {
	await button(page, name).click();
	await page.getByRole("dialog").getByRole("button", { name }).click();
	await page.getByRole("status").getByText(state, { exact: true }).waitFor();
}

export function scientistCases(stage: Stage): void {
	formCases(stage);
	jobCases(stage);
}

function formCases(stage: Stage): void {
	it("is told of mistakes at their fields, runs the file that the form makes, and compares it", async () => {
		const page = await stage.open("data_scientist", "#/new-job");
		await field(page, "Dataset").selectOption("digits-8x8");
		await field(page, "Name").fill("from-the-form");
		await field(page, "Model").selectOption("softmax_regression");
		for (const [label, wrong, right] of [
			["Rounds", "many", "2"],
			["Epsilon", "90", "0.5"],
		] as const) {
			await field(page, label).fill(wrong);
			await field(page, label).and(page.locator("[aria-invalid=true]")).waitFor();
			expect(await button(page, "Submit").isDisabled()).toBe(true);
			await field(page, label).fill(right);
		}
		const file = String(await downloaded(page, "YAML"));
		await confirm(page, "Submit", "Completed");
		const { spec } = await stage.fleet.node(1).call("job.show", { job: page.url().split("/").at(-1)! });
		expect(spec).toMatchObject(parseAnyJob(file, "downloaded"));
		expect(await rowsOf(page, "Rounds").count()).toBe(2);

		await page.getByRole("main").getByRole("link", { name: "Compare" }).click();
		await field(page, "Compare digits-baseline").click();
		const differing = rowsOf(page, "Settings that differ").filter({ hasText: "privacy.epsilon" });
		expect(await differing.textContent()).toBe(["privacy.epsilon", 0.5, 4].join(""));
	});

	it("asks a question, and reads the answer with its noise", async () => {
		const page = await stage.open("data_scientist", "#/new-job");
		await field(page, "Dataset").selectOption("digits-8x8");
		await field(page, "Technique").selectOption("query");
		await field(page, "Statistic").selectOption("histogram");
		await confirm(page, "Submit", "Completed");
		const rows = await rowsOf(page, "Answer").allInnerTexts();
		expect(rows).toHaveLength(11);
		expect(rows.at(-1)).toMatch(/^total\s+1,\d{3}.* to 1,\d{3}/);
	});

	it("sees the warning of an answer", async () => {
		const page = await stage.open("data_scientist", "#/new-job");
		await field(page, "Dataset").selectOption("digits-8x8");
		await field(page, "Technique").selectOption("query");
		await field(page, "Statistic").selectOption("mean");
		await field(page, "Bounds").fill("0, 5");
		await confirm(page, "Submit", "Completed");
		await page.getByText("outside 0 to 5 count as the nearest bound, but").waitFor();
		await page.getByText("Values outside 0 to 5 count as the nearest bound.").waitFor();
	});
}

function jobCases(stage: Stage): void {
	it("leaves the comparison with an own model to the roles that may see exact metrics", async () => {
		const address = `#/models/${stage.completedJob}?tab=evaluate`;
		const page = await stage.open("data_scientist", address);
		await field(page, "Labeled file").waitFor();
		expect(await field(page, "A dataset’s test set").count()).toBe(0);

		await stage.open("privacy_officer", address);
		await field(page, "A dataset’s test set").check();
		await field(page, "Compare with").selectOption("A model fitted here");
		await button(page, "Evaluate").click();
		await page
			.getByRole("status")
			.getByText(/this model.* your own model/i)
			.waitFor();
		await rowsOf(page, "Comparison on the same records").filter({ hasText: "Log loss" }).waitFor();
		await page.getByRole("table", { name: "Each class against the others" }).waitFor();
		expect(await violations(page)).toEqual([]);

		await field(page, "Compare with").selectOption("A column of my scores");
		await field(page, "Column of scores").fill("score");
		await button(page, "Evaluate").click();
		await page.getByText("One column cannot hold the scores of 10 classes").waitFor();
	});

	it("downloads a model in each format, whose card alone an auditor gets", async () => {
		const { completedJob: job } = stage;
		const node = stage.fleet.node(0);
		const page = await stage.open("data_scientist", `#/models/${job}`);
		for (const [format, name] of [
			["onnx", "ONNX"],
			["tfjs", "TensorFlow.js"],
			["safetensors", "safetensors"],
		] as const) {
			const [file] = (await node.call("model.export", { job, format })).files;
			await button(page, name).click();
			expect((await downloaded(page, file!.name)).equals(await node.client.download(file!.path))).toBe(true);
		}
		await stage.open("auditor", `#/models/${job}`);
		await page.getByRole("heading", { name: "Limitations" }).waitFor();
		expect(await button(page, "ONNX").count()).toBe(0);
		expect(await page.getByRole("link", { name: "Evaluate" }).count()).toBe(0);
		await visit(page, "#/jobs/unknown");
		await page.getByText("there is no job unknown").waitFor();
	});

	it("sees rounds come and whom the job waits for when a member goes away, and aborts it", async () => {
		const { fleet } = stage;
		const page = await stage.open("data_scientist");
		const { id: job } = await fleet
			.node(0)
			.call("job.submit", { spec: digitsJob({ name: "interrupted", rounds: 200, epsilon: 1 }) });
		await visit(page, `#/jobs/${job}`);
		await rowsOf(page, "Rounds").nth(1).waitFor();
		await fleet.node(2).kill();
		try {
			await page.getByText(`Waiting for ${ORGANIZATIONS[2]} (not connected) to reconnect`).waitFor();
			expect(await rowsOf(page, "Member status").filter({ hasText: "Unreachable" }).textContent()).toContain(
				ORGANIZATIONS[2],
			);
			expect(await violations(page)).toEqual([]);
			await confirm(page, "Abort", "Aborted");
			await fleet.node(1).untilJob(job, ({ state }) => state === "aborted");
		} finally {
			await fleet.node(2).start();
			await fleet.connected();
		}
	});
}
