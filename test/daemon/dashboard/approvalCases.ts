/** The privacy officer's standing approvals, and an approval with a file. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { patientsCsv } from "../../node/training/joint/patients.ts";
import { digitsJob } from "../fleet.ts";
import { settled, violations, visit } from "./browser.ts";
import type { Stage } from "./stage.ts";

export function approvalCases(stage: Stage): void {
	it("grants one from a waiting job, sees the job under it, and revokes it", async () => {
		const spec = {
			name: "sevens",
			description: "Handwriting audit: how many sevens",
			technique: "query",
			data: digitsJob({ rounds: 1 }).data,
			query: {
				kind: "count",
				where: [{ column: "digit", equals: "7" }],
				privacy: { epsilon: 0.1, delta: 1e-6 },
			},
			aggregation: { minimumSurvivors: 3 },
		};
		const { id } = await stage.fleet.node(1).call("job.submit", { spec });
		await stage.fleet.node(0).untilEvent("job.approval_wanted", ({ job }) => job === id);

		const page = await stage.open("privacy_officer", `#/requests/${id}`);
		await page.getByRole("link", { name: "Approve the project" }).click();
		expect(await page.getByLabel("Purpose").inputValue()).toBe("Handwriting audit");
		expect(await page.getByLabel("Lakeside Clinic").isChecked()).toBe(true);
		expect(await violations(page)).toEqual([]);

		const grant = page.getByRole("button", { name: "Grant" });
		await page.getByLabel("Total epsilon").fill("0.4");
		await page.getByLabel("Last day").fill("2020-01-01");
		await grant.click();
		await page.getByText("has already passed").waitFor();
		await page.getByLabel("Last day").fill("2100-12-31");
		await grant.click();
		await page
			.getByRole("row")
			.filter({ hasText: /sevens.*Completed.*epsilon 0.1/ })
			.waitFor();
		expect(await violations(page)).toEqual([]);

		await visit(page, "#/approvals");
		const row = page
			.getByRole("row")
			.filter({ hasText: /Handwriting audit.*Active.*epsilon 0.1.*epsilon 0.3/ });
		await row.getByRole("link").click();
		await page.getByRole("button", { name: "Revoke" }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Revoke" }).click();
		await page.locator('dt:text-is("Revoked")').waitFor();
		await settled(page);

		const audited = await stage.open("auditor", "#/approvals");
		await audited
			.getByRole("row")
			.filter({ hasText: /Handwriting audit.*Revoked/ })
			.waitFor();
		expect(await audited.getByRole("link", { name: "Approve a project" }).count()).toBe(0);
	});

	it("approves a training on the members' files only after an admin has named one", async () => {
		const [here, proposer] = [stage.fleet.node(0), stage.fleet.node(1)];
		const [path, own] = [join(proposer.directory, "patients.csv"), join(here.directory, "patients.csv")];
		await writeFile(path, patientsCsv({ seed: 1, rows: 3000 }));
		await writeFile(own, patientsCsv({ seed: 2, rows: 300 }).replace("weight", "mass"));
		const { schema } = await proposer.call("train.outline", { path, label: "ill" });
		const { measurement: id = "" } = await proposer.call("train.propose", {
			path,
			schema,
			label: "ill",
			epsilon: 1,
		});
		await here.untilEvent("job.approval_wanted", ({ job }) => job === id);

		const officer = await stage.open("privacy_officer", `#/requests/${id}`);
		await officer.getByText("An admin must select the data file").waitFor();
		expect(await officer.getByRole("button", { name: "Approve" }).isDisabled()).toBe(true);

		const page = await stage.open("admin", `#/requests/${id}`);
		await page.getByRole("button", { name: "Select the file" }).click();
		await page.getByLabel("Data file").fill(own);
		expect(await violations(page)).toEqual([]);
		await page.getByRole("button", { name: "Check the file" }).click();
		await page.getByRole("combobox", { name: 'lacks "weight"' }).selectOption("mass");
		await page.getByText(`Your column "mass" corresponds to the job's "weight"`).waitFor();
		expect(await violations(page)).toEqual([]);
		await page.getByRole("button", { name: "Accept the mapping" }).click();
		await page.getByText("The file is registered.").waitFor();

		await page.getByRole("button", { name: "Approve" }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Approve" }).click();
		await here.untilJob(id, ({ decision }) => decision === "accepted");
		await settled(page);
		await proposer.call("job.abort", { job: id });
	});
}
