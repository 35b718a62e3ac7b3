import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { readOpenJobFile } from "#node/cli/jobs/jobFile.ts";
import { checkJobFile } from "#node/jobs/status/jobCheck.ts";

const FILE =
	"{ name: rows, technique: query, data: { set: visits }, query: { kind: count, privacy: { epsilon: 1, delta: 1e-6 } } }";
const MEMBER = { peer: "", organization: "", self: false, fit: "matches", message: "" } as const;

it.each([
	["policy.no_data", 3, true],
	["policy.no_data", 4, false],
	["policy.epsilon", 3, false],
])("with %s and %i of 4 members needed, returns a spec: %s", async (code, needed, hasSpec) => {
	const { problems, spec } = await checkJobFile(FILE, async () => ({
		problems: [{ code, message: "refused" }],
		schemas: { members: Array(4).fill(MEMBER), needed, enough: "yes", summary: "" },
	}));
	expect(problems).toMatchObject([{ code }]);
	expect(spec !== undefined).toBe(hasSpec);
});

describe("a value that stands for a missing key", () => {
	const TRAINING = {
		name: "model",
		technique: "federated_learning",
		data: { set: "visits" },
		model: { kind: "logistic_regression" },
		training: { rounds: 2, optimizer: "sgd" },
		privacy: { mechanism: "none" },
	};
	const TRAINER = { ...TRAINING, model: { kind: "trainer", name: "own" } };
	const GOSSIP = { ...TRAINING, training: { ...TRAINING.training, schedule: "gossip" } };

	/** Sends the file as the command line does, which has parsed it first. */
	async function checkThroughCommand(file: string) {
		const folder = mkdtempSync(join(tmpdir(), "althing-job-"));
		onTestFinished(() => rmSync(folder, { recursive: true }));
		writeFileSync(join(folder, "job.yaml"), file);
		const sent = await readOpenJobFile(join(folder, "job.yaml"), () => Promise.reject(new Error("no node")));
		return checkJobFile(JSON.stringify(sent), async () => ({ problems: [] }));
	}

	it.each([
		[{ phaseTimeoutMs: 5000 }, TRAINING, [/^aggregation.phaseTimeoutMs: 5000 is the same as leaving.*5001/]],
		[{ phaseTimeoutMs: 5001 }, TRAINING, []],
		[{ phaseTimeoutMs: 5000 }, GOSSIP, []],
		[{ updateNormBound: 10 }, TRAINER, [/^aggregation.updateNormBound: 10 is the same as leaving/]],
		[{ updateNormBound: 10 }, TRAINING, []],
		[{ updateNormBound: 9.99 }, TRAINER, []],
		[undefined, TRAINER, []],
	])("is noted only where it is written and matters: %j, case %#", async (aggregation, job, patterns) => {
		const file = JSON.stringify({ ...job, aggregation });
		const direct = await checkJobFile(file, async () => ({ problems: [] }));

		expect(direct.problems).toEqual([]);
		expect(direct.notes ?? []).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
		expect(await checkThroughCommand(file)).toEqual(direct);
	});

	it("exists for no further key", () => {
		const root = join(import.meta.dirname, "../../../..");
		const comparison =
			/\b(?:spec|job|aggregation|model|privacy|robustness|training)\.[^\n&|]*?[!=]== (?:DEFAULT|USUAL)_\w+/g;
		const defaults = globSync("{node,protocols,src}/**/*.ts", { cwd: root }).flatMap((file) =>
			(readFileSync(join(root, file), "utf8").match(comparison) ?? []).map((found) =>
				found.split(" ").at(-1),
			),
		);
		expect(new Set(defaults), "Make the key optional, and test for undefined").toEqual(
			new Set(["DEFAULT_PHASE_TIMEOUT_MS", "USUAL_NORM_BOUND"]),
		);
	});
});
