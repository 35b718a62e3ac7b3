/** A study of ten analyses, from the officer's request to the author's report. */
import type { Page } from "playwright-core";
import { expect, it } from "vitest";
import type { Fleet } from "../fleet.ts";
import { setLook, violations, visit } from "./browser.ts";
import { completeStudy, proposeStudy } from "./study.ts";

const button = (page: Page, name: string) => page.getByRole("button", { name });
const link = (page: Page, name: string) => page.getByRole("link", { name });
/** Folded text must not count. */
const shownText = (page: Page) => page.locator("main").innerText();
const openParts = (page: Page) => page.locator(".fold [aria-expanded=true]").allInnerTexts();

/** @param openAsOfficer signs in at node 2 */
export function studyCases(clinics: () => Fleet, openAsOfficer: () => Promise<Page>): void {
	it("shows a long study one part at a time, before and after its approval", {
		tags: "slow",
		timeout: 240_000,
	}, async () => {
		const job = await proposeStudy(clinics(), "hormone-therapy");
		await using page = await openAsOfficer();
		await visit(page, `#/requests/${job}`);
		await checkRequest(page);

		await completeStudy(clinics(), job);
		await visit(page, `#/jobs/${job}`);
		await checkResult(page);
		await visit(page, "#/approvals");
		await page.getByRole("row", { name: "hormone-therapy" }).getByRole("link").click();
		expect(await page.getByLabel("Purpose").inputValue()).toBe("Hormone therapy (IRB 2027-014)");

		await visit(page, `#/jobs/${job}?part=9`);
		await page.locator(":focus", { hasText: /^Analysis 9/ }).waitFor();
		await link(page, "Approve jobs like this").click();
		expect(await page.getByLabel("Exact analyses").inputValue()).toBe("10");
		expect(await page.getByLabel("pgr").isChecked()).toBe(true);
		expect(await page.getByLabel("grade").isChecked()).toBe(false);
	});

	it("approves a study without its flagged analysis, and shows the other", { tags: "slow" }, async () => {
		const all = { kind: "glm", formula: "nodes ~ age" };
		const job = await proposeStudy(clinics(), "nearly-all", {
			analyses: [all, { ...all, where: "age < 86" }],
		});
		await using page = await openAsOfficer();
		await visit(page, `#/requests/${job}`);
		await button(page, "Approve without analysis 2").click();
		await button(page, "Approve the rest").click();

		await link(page, "Analysis 1").click();
		await page.getByRole("table", { name: "Coefficients" }).waitFor();
		expect(await shownText(page)).toMatch(/Analysis 2.*\sHeld/);
		expect(await button(page, "Word").count()).toBe(0);
		await link(page, "Figures and report").click();
		await button(page, "Word").waitFor();
	});
}

async function checkRequest(page: Page): Promise<void> {
	const first = await shownText(page);
	expect(first).toMatch(
		/No noise is added.*pgr\s+Progesterone receptors\s+a number, in fmol\/l.*er >= 10 or/s,
	);

	await button(page, "Request details").click();
	await button(page, "What this job reveals").click();
	expect(await openParts(page)).toEqual(["What this job reveals"]);
	expect((await shownText(page)).split(/\s+/).length - first.split(/\s+/).length).toBeLessThan(500);

	for (const item of [0, 1]) await page.locator(".disclosed summary").nth(item).click();
	expect(await page.locator("details[open]").count()).toBe(1);
	await setLook(page, "phone");
	expect(await violations(page)).toEqual([]);
	await setLook(page, "light");
}

async function checkResult(page: Page): Promise<void> {
	expect(await page.evaluate(() => document.documentElement.scrollHeight)).toBeLessThan(3000);
	expect(await shownText(page)).toMatch(/No result.*This analysis was refused/s);
	expect(await shownText(page)).not.toContain("Hazard ratios");
	await page.emulateMedia({ media: "print" });
	expect(await shownText(page)).toContain("Hazard ratios");
	await page.emulateMedia({ media: "screen" });

	// The second time, the address is already the link's.
	for (let time = 0; time < 2; time++) {
		await link(page, "Analysis 4").press("Enter");
		await page.locator("[aria-expanded=true]:focus", { hasText: "Analysis 4" }).waitFor();
		await page.keyboard.press("Space");
		expect(await openParts(page)).toEqual([]);
	}

	await page.locator(".fold > [hidden=until-found]").first().dispatchEvent("beforematch");
	expect(await openParts(page)).toEqual(["Analysis 1: Table 1"]);
	await setLook(page, "phone");
	expect(await violations(page)).toEqual([]);
	await button(page, "Open all").click();
	expect(await openParts(page)).toHaveLength(13);

	const [report] = await Promise.all([page.waitForEvent("download"), button(page, "Word").click()]);
	expect(report.suggestedFilename()).toMatch(/^hormone-therapy-.*\.docx$/);
}
