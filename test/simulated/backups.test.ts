/** `althing backup` and `restore` on a node without a federation. Each test continues from the one before it. */
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { restore } from "../../node/backup/restore.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;
let node: FleetNode;
let job: string;
let spentInAll: number;

const backUp = (name: string, ...flags: string[]) =>
	runCli(["--data-dir", node.directory, "backup", join(fleet.base, name), ...flags]);
const readSpent = async () => (await node.call("budget.show", {})).budgets[0]!.epsilonSpent!;
const checkStore = async () =>
	(await node.call("node.doctor", {})).checks.find(({ name }) => name === "store");

beforeAll(async () => {
	fleet = await Fleet.start(1);
	node = fleet.node(0);
	await fleet.addDigits();
});

afterAll(() => fleet.end());

it("warns of a backup without the key, and names the command that verifies it", async () => {
	const spec = { ...digitsJob({ rounds: 40, epsilon: 2 }), technique: "differential_privacy" };
	job = (await node.call("job.submit", { spec: spec as never })).id;
	await node.until("a first round", () => node.eventsOf("job.round", job)[0]);
	await node.kill();

	expect(await backUp("stopped")).toMatchObject({
		code: 0,
		stderr: expect.stringContaining("--verify-only"),
	});
	const verified = await backUp("stopped", "--verify-only", "--passphrase-file", node.passphraseFile);
	expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining("Verified: all") });
});

it("has a running node verify its backup, also during a job", async () => {
	await node.start();
	expect(await backUp("running")).toMatchObject({
		code: 0,
		stdout: expect.stringContaining("Verified: all"),
	});
	expect((await checkStore())?.detail).toContain("a backup verified");

	await node.untilCompleted(job);
	spentInAll = await readSpent();
});

it("refuses to back up a damaged archive, and tells the doctor", async () => {
	const path = join(node.directory, "store/journal.archive");
	const intact = await readFile(path);
	await writeFile(path, intact.with(80, intact[80]! ^ 1));
	const { code, stderr } = await backUp("damaged");
	expect(code).not.toBe(0);
	expect(stderr).toContain("backup.damaged_source");
	expect(await checkStore()).toMatchObject({ state: "failed" });
	await writeFile(path, intact);
});

it("charges the whole of a job of its own that was unfinished in the backup", async () => {
	await node.stop();
	await rm(node.directory, { recursive: true });
	const backup = join(fleet.base, "stopped");
	const { losses } = await runOn(node.directory, () =>
		restore({ backup, dataDirectory: node.directory, passphrase: fleet.passphrase }),
	);
	expect(losses.map(({ subject }) => subject)).toContain("Charged jobs");

	await node.start();
	// The kill may have made the former node pay for one round twice.
	expect(await readSpent()).toBeCloseTo(spentInAll, 1);
	expect(await node.call("budget.audit", {})).toMatchObject({ differences: [] });
});
