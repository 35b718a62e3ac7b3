/** Publishing a schema, and comparing those of the members. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { violations, visit } from "./browser.ts";
import { ORGANIZATIONS } from "./federation.ts";
import type { Stage } from "./stage.ts";

const MARKUP = "<img src=x onerror=alert(1)>";

export function datasetCases(stage: Stage): void {
	it("publishes a schema, and shows other members' differences as text", async () => {
		for (const [at, unit] of ["years", MARKUP].entries()) {
			const node = stage.fleet.node(at + 1);
			const path = join(node.directory, "wards.csv");
			await writeFile(path, ["age", ...Array.from({ length: 50 }, (_, row) => 20 + row)].join("\n"));
			const features = { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120], unit } } };
			await node.call("data.add", { name: "wards", path, description: { name: "wards", features } });
			await node.call("data.publish", { name: "wards" });
		}
		const page = await stage.open("privacy_officer", "#/datasets");
		const table = (name: string) => page.getByRole("table", { name, exact: true });
		await page.getByRole("button", { name: "Publish", exact: true }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Publish" }).click();
		await table("Published schemas").getByRole("cell", { name: ORGANIZATIONS[0], exact: true }).waitFor();
		await table("Published schemas").getByText("1 difference from").waitFor();
		expect(await violations(page)).toEqual([]);

		await visit(page, "#/datasets/wards");
		expect(await table("Schema differences").textContent()).toContain(MARKUP);
		expect(await violations(page)).toEqual([]);

		const form = await stage.open("data_scientist", "#/new-job");
		await form.getByLabel("Dataset", { exact: true }).selectOption("digits-8x8");
		await form.getByText("is known to fit the schemas of 3").waitFor();
	});
}
