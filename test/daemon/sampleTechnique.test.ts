/** Adds the sample technique to a copy of the sources, as CONTRIBUTING.md describes, and runs it on three nodes. */
import { execFile } from "node:child_process";
import { appendFile, cp, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, it } from "vitest";
import { parseConfig } from "../../node/config/loadConfig.ts";
import { answerCellText, answerTables } from "../../web/pages/jobs/answerTables.ts";
import { runCli } from "../node/cli/cli.ts";
import { buildAltered } from "./alteredBuild.ts";
import { Fleet } from "./fleet.ts";

const ROOT = join(import.meta.dirname, "../..");
const CATALOG_LINE = 'export { tally } from "../techniques/tally/technique.ts";\n';
const JOB = "name: how-many\ntechnique: tally\ndata: { set: digits-8x8 }\n";

const copy = await mkdtemp(join(tmpdir(), "althing-sample-"));
const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: copy });
let fleet: Fleet | undefined;

afterAll(async () => {
	await fleet?.end();
	await rm(copy, { recursive: true });
});

it("a technique needs one folder and one catalog line", async () => {
	const program = await buildAltered(copy, async () => {
		await cp(join(ROOT, "test/samples/tally"), join(copy, "src/techniques/tally"), { recursive: true });
		await appendFile(join(copy, "src/catalog/allTechniques.ts"), CATALOG_LINE);
	});

	// Only the changed copy accepts the name in a policy.
	const policy = { techniques: ["tally"] };
	const config = JSON.stringify({ organization: { name: "A" }, policy });
	expect(() => parseConfig(config, "node.yaml")).toThrow('policy.techniques.0: "tally" is not allowed');
	fleet = await Fleet.start(3, () => ({ program, policy }));
	await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
	await fleet.addDigits();

	const [submitter, other] = [fleet.node(0), fleet.node(1)];
	await writeFile(join(copy, "job.yaml"), JOB);
	const submitted = await node(
		program,
		"--data-dir",
		submitter.directory,
		"--json",
		"job",
		"submit",
		"job.yaml",
	);
	const { id } = JSON.parse(submitted.stdout);
	const job = await other.untilCompleted(id);
	expect(job).toMatchObject({ techniqueTitle: "Record tally", answer: { records: 1797, sites: 3 } });
	expect(job.tracked).toBeUndefined();

	// This CLI and this dashboard come from the unchanged sources, so they cannot know the technique.
	const { stdout } = await runCli(["--data-dir", other.directory, "job", "show", id]);
	expect(stdout).toMatch(
		/tally\nORGANIZATIONS +RECORDS +AVERAGE\n3 +1797 +599\n\nCovers all 3 organizations.*\n+These counts are exact\./,
	);
	const [table] = answerTables(job.presentation!.result!);
	expect(table).toMatchObject({ title: "Tally", head: ["Organizations", "Records", "Average"] });
	expect(table!.rows[0]!.map(answerCellText)).toEqual(["3", "1,797", "599"]);

	const { base64 } = await other.call("compliance.report", { format: "json" });
	const { registers } = JSON.parse(Buffer.from(base64, "base64").toString());
	expect(registers.jobs).toMatchObject([{ technique: "tally", safeguards: ["secure_aggregation"] }]);
});
