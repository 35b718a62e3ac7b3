/** What may be said of a script's error, by this node's trainer or by another member. */
import { describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { CodeFailure } from "#node/api/jobs/codeFailure.ts";
import { MAX_REPORTS, reportSchema, TrainerErrors } from "#node/jobs/runtime/trainerErrors.ts";
import { ScriptErrors } from "#node/trainers/scriptErrors.ts";
import { confined, lastTraceback, MAX_FRAMES, scriptErrorText } from "#node/trainers/traceback.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";

const FILES = [
	{
		path: "train.py",
		text: `class Odd(Exception): pass\nfrom lib import LibError\nsepsis = 1${"\npass".repeat(47)}`,
	},
	{ path: "data/read.py", text: "a\nb" },
	{ path: "notes.txt", text: "SecretError" },
];
const frame = (path: string, line: number) => `  File "${path}", line ${line}, in f\n    f()\n`;
const traceback = (frames: string[], last: string) =>
	`Traceback (most recent call last):\n${frames.join("")}${last}\n`;
const KEY_ERROR = traceback(
	[frame("/althing/code/train.py", 41), frame("/althing/code/data/read.py", 2), frame("/usr/lib/a.py", 9)],
	"KeyError: 'Ann'",
);

function textOf(output: string): string | undefined {
	const found = lastTraceback(output, ["/althing/code"]);
	return found && scriptErrorText(confined(found, FILES));
}

describe("a traceback", () => {
	it("gives its type and the places in the code, without the message", () => {
		expect(textOf(`loading\n${KEY_ERROR}`)).toBe("KeyError at data/read.py:2, called from train.py:41");
		expect(textOf("Killed\nKeyError: Ann\n")).toBeUndefined();
	});

	it("is read from a syntax error, which has no heading", () => {
		expect(textOf('  File "/althing/code/train.py", line 3\n    f(\n     ^\nSyntaxError: open\n')).toBe(
			"SyntaxError at train.py:3",
		);
	});

	it("is that of the code, if a library wraps it", () => {
		const wrapper = traceback([frame("/usr/lib/a.py", 1)], "RuntimeError: failed");
		expect(textOf(`${KEY_ERROR}\nThe above exception was the cause:\n\n${wrapper}`)).toMatch(/^KeyError/);
		expect(textOf(wrapper)).toBe("RuntimeError outside the job's code");
	});

	it.each([
		["torch.cuda.OutOfMemoryError: 2 GiB", "OutOfMemoryError"],
		["__main__.Odd", "Odd"],
		["lib.LibError: Ann", "LibError"],
		["AnnHasSepsisError", "an error"],
		["SecretError", "an error"],
		["sepsis", "an error"],
	])("names %s as %s", (last, type) => {
		expect(textOf(traceback([frame("/althing/code/train.py", 1)], last))).toBe(`${type} at train.py:1`);
	});

	it("keeps only a few places, which exist in the code", () => {
		const at = (path: string, line: number) => ({ path, line });
		const frames = [
			at("train.py", 51),
			at("train.py", 0),
			at("Ann.py", 1),
			at("notes.txt", 1),
			at("train.py", 50),
		];
		expect(confined({ type: ".*", frames }, FILES)).toEqual({ type: null, frames: [at("train.py", 50)] });
		const deep = Array.from({ length: MAX_FRAMES + 1 }, (_, place) => at("train.py", place + 1));
		expect(confined({ type: null, frames: deep }, FILES).frames).toEqual(deep.slice(0, -1));
	});
});

it("a failure of code shows its output to admins alone", async () => {
	const failure = new CodeFailure(
		{ code: "trainer.away", message: "it ended", facts: {} },
		{ output: KEY_ERROR, exitCode: 1 },
	);
	expect((await failure.explainedTo({ role: "admin" })).message).toMatch(/code was 1.*KeyError: 'Ann'$/s);
	for (const role of ["data_scientist", "privacy_officer", "auditor"] as const)
		expect((await failure.explainedTo({ role })).message).toBe("it ended");
	expect(JSON.stringify({ ...failure, stack: failure.stack })).not.toContain("Ann");
});

describe("error reports", () => {
	const jobId = "1".repeat(32);
	const error = { type: "KeyError", frames: [{ path: "train.py", line: 41 }] };

	function open(model: object = { errorReports: true }) {
		const hash = "0".repeat(64);
		const label = { kind: "class", column: "y", classes: ["a", "b"] };
		const trainer = {
			kind: "trainer",
			name: "ward",
			code: hash,
			base: hash,
			start: hash,
			layout: [["w", [1]]],
		};
		const spec = resolveJobSpec(
			checkJobSpec({
				name: "ward",
				technique: "federated_learning",
				data: { set: "ward", description: { name: "ward-v1", label, features: { heldBy: "trainer" } } },
				model: { ...trainer, bundle: true, ...model },
				training: { rounds: 1, expectedBatch: 10 },
				privacy: { mechanism: "none" },
			}),
		);
		const members = ["Harbor", "Lakeside", "Summit"].map((name) => ({ peer: name, organization: name }));
		const job = { jobId, spec, self: "Harbor", participants: ["Harbor", "Lakeside"], charter: { members } };
		const bundles = { versions: { approved: async () => ({ files: FILES }) } };
		const errors = new ScriptErrors(undefined as never, bundles as never, () => console);
		const link = { isUp: true, sent: [] as unknown[] };
		let receive!: (from: string, packet: { body: Uint8Array }) => Promise<unknown>;
		const network = {
			peers: () => members.slice(1).map(({ peer }) => ({ peer, connected: true })),
			onRequest: (_: string, handler: typeof receive) => {
				receive = handler;
			},
			onPeerChange: () => {},
			request: async (peer: string, _: string, { body }: { body: Uint8Array }) => {
				if (!link.isUp) throw new Error("down");
				link.sent.push([peer, reportSchema.parse(decodeCanonical(body))]);
			},
		};
		const options = { network, datasets: { attachedJobs: { errors } }, log: { debug() {} }, publish() {} };
		const reports = new TrainerErrors(options as never);
		reports.serve(() => job as never);
		return {
			link,
			reports,
			fail: (exitCode = 1) => errors.report(jobId, spec, { output: KEY_ERROR, exitCode }),
			hear: (from: string, stated: object) =>
				receive(from, { body: encodeCanonical({ jobId, error: stated } as never) }),
			notices: () => reports.notices(job as never),
		};
	}

	it("go once to each participant, also after a failed attempt", async () => {
		const { link, reports, fail, notices } = open();
		link.isUp = false;
		await fail();
		await fail();
		link.isUp = true;
		await reports.deliver();
		await reports.deliver();

		const frames = [{ path: "data/read.py", line: 2 }, ...error.frames];
		expect(link.sent).toEqual([["Lakeside", { jobId, error: { ...error, frames } }]]);
		expect(notices()).toEqual([
			"Harbor's trainer raised KeyError at data/read.py:2, called from train.py:41",
		]);
	});

	it("are not made of a traceback that did not end the process", async () => {
		const { fail, notices } = open();
		await fail(137);
		expect(notices()).toEqual([]);
	});

	it("are neither made nor taken in a job without the key", async () => {
		const { link, fail, hear, notices } = open({});
		await fail();
		await expect(hear("Lakeside", error)).rejects.toMatchObject({ code: "job.not_found" });
		expect([link.sent, notices()]).toEqual([[], []]);
	});

	it("are taken from participants alone, and checked against the code", async () => {
		const { hear, notices } = open();
		await expect(hear("Summit", error)).rejects.toMatchObject({ code: "job.not_found" });
		await expect(hear("Lakeside", { ...error, message: "Ann" })).rejects.toThrow("message");
		await hear("Lakeside", { type: "Call 555", frames: [{ path: "now.py", line: 1 }] });
		expect(notices()).toEqual(["Lakeside's trainer raised an error outside the job's code"]);
	});

	it("are limited for each member", async () => {
		const { hear, notices } = open();
		for (let line = 1; line <= MAX_REPORTS + 1; line++)
			await hear("Lakeside", { ...error, frames: [{ path: "train.py", line }] });
		expect(notices()).toHaveLength(MAX_REPORTS);
	});
});
