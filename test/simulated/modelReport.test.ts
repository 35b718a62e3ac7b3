/** A model's report and card on whole nodes: with a federated validation, and with one on a later file. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet } from "../daemon/fleet.ts";
import { letTimePass } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";

const category = (...values: string[]) => ({ kind: "category", values });
const SCHEMA = {
	name: "crashes",
	label: { kind: "class", column: "dead", classes: ["alive", "dead"] },
	features: {
		scale: "symmetric",
		columns: {
			speed: category("1-9km/h", "10-24", "25-39", "40-54", "55+"),
			seatbelt: category("belted", "none"),
			frontal: { kind: "yes-no" },
			sex: category("f", "m"),
			age: { kind: "number", bounds: [16, 100] },
		},
	},
};

let fleet: Fleet;
const at = (name: string) => join(fleet.base, name);
const attempt = (...args: string[]) => runCli(["--data-dir", fleet.node(0).directory, ...args]);

async function althing(...args: string[]) {
	const result = await attempt(...args);
	expect(result.code, result.stderr).toBe(0);
	return result;
}

/** Runs a command that submits a study, and approves it wherever it waits for a person. */
async function withApprovals(...args: string[]): Promise<void> {
	let isDone = false;
	const finished = althing(...args).finally(() => {
		isDone = true;
	});
	while (!isDone) {
		for (const node of fleet.nodes)
			for (const { type, job } of node.events)
				if (
					type === "job.approval_wanted" &&
					(await node.call("job.show", { job: job! })).decision === "pending"
				)
					await node.call("job.approve", { job: job! });
		await Promise.race([finished, letTimePass(500)]);
	}
	await finished;
}

/** Gives each node the crashes of every third sampling area, in two periods. */
beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { exactResultsPerYear: 100 } }));
	await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
	const text = gunzipSync(await readFile("test/journeys/tables/nassCDS.csv.gz")).toString();
	const rows = text
		.trim()
		.split("\n")
		.slice(1)
		.map((line) => line.split(","));
	for (const [index, node] of fleet.nodes.entries())
		for (const [name, years] of [
			["crashes", ["1999", "2000"]],
			["later", ["2001"]],
			["newest", ["2002"]],
		] as const) {
			const own = rows.filter(
				(row) => years.some((year) => year === row[9]) && Number.parseInt(row[15]!, 10) % 3 === index,
			);
			const lines = own.map((row) => [1, 5, 6, 7, 8, 3].map((column) => row[column]).join());
			const path = at(`${name}-${index}.csv`);
			await writeFile(path, ["speed,seatbelt,frontal,sex,age,dead", ...lines].join("\n"));
			if (name !== "newest") await node.call("data.add", { name, path, description: SCHEMA });
		}
});

afterAll(() => fleet?.end());

it("reports a model with its validations, and keeps one on own records out of everything else", async () => {
	await althing(
		"train",
		"--data",
		"crashes",
		"--exact",
		"--federation",
		"--leave-sites-out",
		"--output",
		at("model"),
	);
	const job = (await fleet.node(0).call("job.list", {})).jobs[0]!.id;
	await withApprovals(
		"model",
		"evaluate",
		job,
		"--federation",
		"--exact",
		"--data",
		"later",
		"--by",
		"sex",
		"--sites",
	);

	const onFile = ["model", "evaluate", job, "--data", at("newest-0.csv"), "--by", "sex", "--out"];
	expect((await althing(...onFile, at("own.html"))).stderr).toContain("exact metrics computed from");
	expect(await readFile(at("own.html"), "utf8")).toMatch(
		/exact metrics computed from.*left out: AUC.*Federated validation on later.*Validation on newest-0\.csv.*TRIPOD\+AI checklist/s,
	);
	expect((await attempt(...onFile, at("own.html"))).stderr).toContain("exists");
	await althing(...onFile, at("own.pdf"));
	expect(await readFile(at("own.pdf"), "latin1")).toMatch(/^%PDF/);

	await althing("model", "export", job, "--output", at("exported"));
	const card = await readFile(at("exported/model-card.md"), "utf8");
	expect(card).toMatch(
		/misleading for classes this imbalanced.*Federated validation on later.*validation-2\.svg/s,
	);
	await althing("job", "report", job, "--out", at("job.html"));
	expect(card + (await readFile(at("job.html"), "utf8"))).not.toContain("newest-0");
});
