/** 54 hospitals at three nodes, of which one streams its file and one maps it. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { dealTable } from "../src/techniques/study/mixed/hospitals.ts";

const FORMULA = "died ~ hmo + age80 + strata(h) + cluster(h)";
const SCHEMA = `
name: stays
clusters: [h]
label: { kind: class, column: died, classes: ["0", "1"] }
features: { scale: unit, columns: { hmo: { kind: yes-no }, age80: { kind: yes-no } } }`;

it("fits hospitals within nodes as R does, and shows no label", async () => {
	const fleet = await Fleet.start(3);
	onTestFinished(() => fleet.end());
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
		dataRequirements: { minimumRecords: 10 },
	});

	const { h, node, hmo, age80, died } = dealTable("medpar");
	for (const [at, { directory }] of fleet.nodes.entries()) {
		const write = (name: string, text: string) =>
			writeFile(join(directory, name), text).then(() => join(directory, name));
		const lines = h!.flatMap((own, row) =>
			node![row] === at ? `Infirmary ${own},${hmo![row]},${age80![row]},${died![row]}` : [],
		);
		const file = await write(
			"stays.csv",
			[`${at === 1 ? "Klinik" : "h"},hmo,age80,died`, ...lines].join("\n"),
		);
		const flags = [["--stream"], ["--mapping", await write("mapping.yaml", "h: Klinik")], []][at]!;
		const added = await runCli([
			"--data-dir",
			directory,
			"data",
			"add",
			"stays",
			file,
			"--schema",
			await write("schema.yaml", SCHEMA),
			...flags,
		]);
		expect(added.code, added.stderr).toBe(0);
	}

	const fitted = await runCli([
		"--data-dir",
		fleet.node(2).directory,
		"fit",
		FORMULA,
		"--data",
		"stays",
		"--where",
		"hmo is not null",
		"--json",
	]);
	expect(fitted.code, fitted.stderr).toBe(0);
	expect(fitted.stdout).not.toContain("Infirmary");

	const cases: { spec: { formula: string }; errors: number[] }[] = JSON.parse(
		await readFile(new URL("../vectors/study/clusters.json", import.meta.url), "utf8"),
	);
	const { errors } = cases.find(({ spec }) => spec.formula === FORMULA)!;
	expect(JSON.parse(fitted.stdout).answer.analyses[0]).toMatchObject({
		errorClusters: { column: "h", clusters: 54 },
		coefficients: errors.map((error) => ({ standardError: expect.closeTo(error, 6) })),
	});
});
