/** The local trial on three nodes that approve automatically. The second one streams its records. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { TABLES } from "../src/techniques/study/trial/trying.ts";

const { age, bili, albumin, protime } = TABLES.pbc as Record<string, (number | null)[]>;
const lines = age!.map((years, row) => {
	const born = new Date(Date.UTC(1980, 0, 1) - Math.round(365.25 * years!) * 86_400_000);
	return [born.toISOString().slice(0, 10), bili![row], albumin![row], protime![row] ?? "", row].join();
});
const description = {
	name: "patients",
	identifying: { born: "year" },
	ignore: ["number"],
	features: {
		scale: "unit",
		columns: {
			born: { kind: "date", bounds: ["1900-01-01", "1980-01-01"] },
			bili: { kind: "number", bounds: [0, 30] },
			albumin: { kind: "number", bounds: [1, 5] },
			protime: { kind: "number", bounds: [5, 20], missing: 10 },
		},
	},
};
const PLAIN = { kind: "glm", formula: "bili ~ albumin" };
/** The highest bilirubin is that of one patient, who is at the second node. */
const WITHOUT_ONE = "bili < 28";
const NEW_PATIENTS = ["1931-02-03,1.3,3.3,10.5,500", "1941-05-06,2.1,3.6,11.5,501"];
const CHANGED = /records differ from those that job .* read. If only a few/;
let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3);
	await fleet.found({ privacyFloor: { allowExactResults: true, smallestCell: 5 } });
	const shift = 4 - (bili!.indexOf(28) % 3);
	await Promise.all(
		fleet.nodes.map(async (node, index) => {
			const path = join(node.directory, "patients.csv");
			const own = lines.filter((_, row) => (row + shift) % 3 === index);
			await writeFile(path, ["born,bili,albumin,protime,number", ...own].join("\n"));
			await node.call("data.add", { name: "patients", path, description, stream: index === 1, accept: true });
		}),
	);
});

afterAll(() => fleet?.end());

async function submit(node: FleetNode, name: string, analyses: object[], keys: object = {}): Promise<string> {
	const spec = {
		name,
		technique: "study",
		data: { set: "patients" },
		privacy: { mechanism: "none" },
		analyses,
	};
	return (await node.call("job.submit", { spec: { ...spec, ...keys } as never })).id;
}

async function althing({ directory }: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout + stderr;
}

async function clientOf(node: FleetNode, role: "auditor" | "data_scientist" | "privacy_officer") {
	const { token } = await node.call("token.create", { name: role.replace("_", "-"), role });
	return node.connect(token);
}

const completed = (job: string) => fleet.node(0).untilJob(job, ({ state }) => state === "completed");
const FINDING = /differ by 1 of your records, and not because of missing values/;

it("an ordinary study runs without a person, under the charter's smallest cell", async () => {
	const job = await submit(fleet.node(0), "first", [
		PLAIN,
		{ ...PLAIN, formula: "bili ~ albumin + protime" },
	]);
	expect((await completed(job)).spec).toMatchObject({ smallestCell: 5 });
	await expect(submit(fleet.node(0), "small", [PLAIN], { smallestCell: 4 })).rejects.toThrow("minimum of 5");
});

it("the same study without one patient waits at her hospital, whose approvers alone see why", async () => {
	const node = fleet.node(1);
	const job = await submit(fleet.node(0), "second", [{ ...PLAIN, where: WITHOUT_ONE }]);
	await node.untilEvent("job.approval_wanted", (event) => event.job === job);
	await fleet.node(2).untilJob(job, ({ decision }) => decision === "accepted");
	await fleet.node(0).untilEvent("job.held", (event) => event.job === job);
	const status = await althing(fleet.node(0), "job", "status", job);
	expect(status).toMatch(/held: +Analysis 1 waits for a privacy officer/);
	expect(status.replace(/\s+/g, " ")).toContain("automatically, a person must approve it");
	expect(status).not.toMatch(FINDING);

	const { stderr: log } = await node.stop();
	await node.start();
	const shown = await althing(node, "inbox", job, "--wait", "120");
	expect(shown).toMatch(
		/Flagged when your node.*\n {2}- The rows of analysis 1 \(glm, where `bili < 28`\) and of .* of job first/,
	);
	expect(await althing(node, "inbox")).toContain("flagged study on patients");

	const officer = await clientOf(node, "privacy_officer");
	expect((await officer.call("inbox.show", { request: job })).trial?.findings[0]).toMatch(FINDING);
	const [auditor, scientist] = [await clientOf(node, "auditor"), await clientOf(node, "data_scientist")];
	await expect(scientist.call("inbox.show", { request: job })).rejects.toMatchObject({
		code: "rpc.forbidden",
	});
	await scientist.call("job.resume", { job });
	expect(await scientist.call("job.status", { job })).toMatchObject({ decision: "pending" });
	const seen: unknown[] = [
		await auditor.call("inbox.show", { request: job }),
		await auditor.call("inbox.list", {}),
	];

	const analyses = [
		{ ...PLAIN, where: "albumin > 3.5" },
		{ kind: "glm", formula: "albumin ~ bili", where: WITHOUT_ONE },
	];
	const alike = await submit(fleet.node(0), "alike", analyses, { waitFor: "all" });
	await node.untilEvent(
		"job.held",
		(event) => event.job === alike && /ready/.test(String(event.data.message)),
	);
	expect((await node.call("job.list", {})).jobs[0]?.id).toBe(alike);

	expect(await althing(node, "job", "approve", job)).toMatch(FINDING);
	// A study that waits because of the same patient needs no approval now, but a script may still give one.
	await completed(alike);
	await node.call("job.approve", { job: alike });
	seen.push(
		await completed(job),
		await scientist.call("job.show", { job }),
		await althing(node, "audit", "tail", "--job", job, "--json"),
	);
	seen.push(node.events, log);
	expect(JSON.stringify(seen)).not.toMatch(/differ by 1|Flagged when|flagged study on/);
});

it("her hospital is not asked about her again for another column, even after a restart", async () => {
	await fleet.node(1).stop();
	await fleet.node(1).start();
	const model = { kind: "glm", formula: "bili ~ albumin + protime", where: WITHOUT_ONE };
	const job = await submit(fleet.node(1), "third", [model], { waitFor: "all" });
	expect((await completed(job)).answer).toMatchObject({ organizations: 3 });
});

const correct = (rows: string[]) => rows.with(5, rows[5]!.replace(/,[\d.]+/, ",1.234"));

it.each<[string, (rows: string[]) => string[], RegExp]>([
	["without two", (rows) => rows.slice(0, -2), /deliveries differ by only 2 of your records/],
	["with a corrected value", correct, CHANGED],
	[
		"with a corrected value and new row numbers",
		(rows) => correct(rows).map((row, at) => row.replace(/\d+$/, `${1000 + at}`)),
		CHANGED,
	],
	["with two others instead of two", (rows) => [...rows.slice(0, -2), ...NEW_PATIENTS], CHANGED],
])(
	"a repeated study waits after its records were removed, and added again %s",
	async (_, change, finding) => {
		const node = fleet.node(2);
		const path = join(node.directory, "patients.csv");
		const text = await readFile(path, "utf8");
		const register = async (rows: string[]) => {
			await node.call("data.remove", { name: "patients" });
			await writeFile(path, rows.join("\n"));
			await node.call("data.add", { name: "patients", path, description, accept: true });
		};
		await register(change(text.split("\n")));

		const job = await submit(fleet.node(0), "again", [PLAIN]);
		await node.untilEvent("job.approval_wanted", (event) => event.job === job);
		expect(await althing(node, "inbox", job)).toMatch(finding);
		await althing(node, "job", "reject", job, "--reason", "Two patients");
		await register(text.split("\n"));
	},
);

it("a repeated study runs after the same records were added again", async () => {
	await completed(await submit(fleet.node(0), "same", [PLAIN]));
});

it("a marked column holds an exact study at the submitter's node too, but no private one", async () => {
	const node = fleet.node(0);
	const analyses = [{ kind: "table_one", columns: ["born"] }];
	const file = join(node.directory, "births.yaml");
	const spec = { technique: "study", data: { set: "patients" }, privacy: { mechanism: "none" }, analyses };
	await writeFile(file, JSON.stringify({ name: "births", ...spec }));
	const submitted = await althing(node, "job", "submit", file);
	expect(submitted).toMatch(/^now: .*(`althing inbox`|checking the job)/m);
	expect(submitted).not.toContain("more finely");
	expect(await althing(node, "inbox", "births", "--wait", "120")).toContain(
		"`born` is used more finely than by year",
	);

	const privacy = { mechanism: "distributed_gaussian", epsilon: 1 };
	const noised = await submit(node, "noised", [{ ...analyses[0], where: WITHOUT_ONE }], { privacy });
	for (const member of fleet.nodes) await member.untilJob(noised, ({ decision }) => decision === "accepted");
});
