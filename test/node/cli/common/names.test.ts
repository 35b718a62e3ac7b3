import { Command } from "commander";
import { describe, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { registerDisk } from "#node/cli/commands/disk.ts";
import { registerInbox, reviewJob, reviewTrial } from "#node/cli/commands/inbox.ts";
import { exitCodeOf, exitCodes } from "#node/cli/common/exitCodes.ts";
import { jobIdOf, namedModels, takingJobNames } from "#node/cli/common/names.ts";
import { createOutput } from "#node/cli/common/output.ts";
import { requestIds } from "#node/cli/federation/requestNames.ts";
import { stubSession } from "../stubSession.ts";

const AT = "2026-01-02T03:04:05.000Z";
const [FIRST, SECOND] = ["a".repeat(32), "b".repeat(32)];
const job = (id: string, name: string, state = "proposed") => ({
	id,
	name,
	state,
	technique: "study",
	createdAt: AT,
	decision: "pending",
});

/** Returns the job that a command's handler gets, and the output. Each look at the node finds the next list of jobs. */
async function run(verb: string, words: readonly string[], lists: object[][]) {
	const { session, printed } = stubSession({
		"job.list": () => ({ jobs: lists.length > 1 ? lists.shift() : lists[0] }),
	});
	const command = new Command(verb).argument("<job>");
	let id: string | undefined;
	const bind = takingJobNames(
		(bound, handler) => bound.action(async () => void (await handler(session, bound.args, bound.opts()))),
		{ canWait: true },
	);
	bind(command, async (_, [given]) => {
		id = given;
	});
	await command.parseAsync(words, { from: "user" });
	return { id, printed: printed.join("") };
}

describe("a name that a job is run again under", () => {
	const chosenBy = (line: string, ...lists: object[][]) => {
		const [verb, ...flags] = line.split(" ");
		return run(verb!, ["fit", ...flags], lists);
	};
	const done = { ...job(FIRST, "fit", "completed"), decision: "accepted" };
	const again = { ...job(SECOND, "fit"), createdAt: "2026-01-03T00:00:00.000Z" };

	it.each(["approve", "reject", "abort"])("means the only open job to %s, which is shown", async (verb) => {
		const { id, printed } = await chosenBy(verb, [done, again]);
		expect(id).toBe(SECOND);
		expect(printed).toMatch(/^2 jobs are named fit. Using the only open one: b{12} +study, proposed.*\n$/);
	});

	it("is not approved while two are open, or none", async () => {
		for (const jobs of [
			[job(FIRST, "fit"), again],
			[done, { ...again, decision: "accepted" }],
		])
			await expect(chosenBy("approve", jobs)).rejects.toMatchObject({ code: "usage.ambiguous_name" });
	});

	it("is not approved if the job replaces one that was undecided", async () => {
		await expect(chosenBy("approve", [job(FIRST, "fit", "aborted"), again])).rejects.toThrow(
			/ended before this organization decided.*althing inbox b{12}/s,
		);
	});

	it("is awaited with the state of the last job that had it", async () => {
		await expect(chosenBy("approve --wait 0.01", [done, { ...again, state: "rejected" }])).rejects.toThrow(
			/^Waited 0.01 s for a new job named fit, because the last one has ended \(b{12}: study, rejected,/,
		);
	});

	it("is awaited although an earlier job has it", async () => {
		expect((await chosenBy("approve --wait 60", [done], [done, again])).id).toBe(SECOND);
	});

	it("means the only open request in the inbox", async () => {
		const inboxWith = async (...open: string[]) => {
			const { session, printed } = stubSession({
				"job.list": () => ({ jobs: [done, again] }),
				"job.keys": () => ({}),
				"inbox.list": () => ({ requests: open.map((id) => ({ id, kind: "job" })) }),
				"inbox.show": ({ request: id }) => ({
					id,
					kind: "job",
					title: "fit",
					facts: [],
					stated: [],
					warnings: [],
					decisions: [],
				}),
			});
			const program = new Command();
			registerInbox(program, (bound, handler) =>
				bound.action(async () => void (await handler(session, bound.args, bound.opts()))),
			);
			await program.parseAsync(["inbox", "fit"], { from: "user" });
			return printed.join("");
		};

		expect(await inboxWith(SECOND)).toMatch(/only open one: b{12}.*althing job approve b{12}/s);
		await expect(inboxWith(FIRST, SECOND)).rejects.toMatchObject({ code: "usage.ambiguous_name" });
	});

	it.each(["show", "watch", "predict", "evaluate"])("means the newest job to %s", async (verb) => {
		for (const jobs of [
			[done, again],
			[again, done],
		])
			expect(await chosenBy(verb, jobs)).toEqual({
				id: SECOND,
				printed: expect.stringContaining("Using the newest"),
			});
	});
});

const jobFor = async (words: readonly string[], ...lists: object[][]) =>
	(await run("other", words, lists)).id;

describe("a job's name", () => {
	it("stands for its id", async () => {
		expect(await jobFor(["fit"], [job(FIRST, "fitness"), job(SECOND, "fit")])).toBe(SECOND);
		await expect(jobFor(["fit"], [])).rejects.toMatchObject({ code: "job.not_found" });
	});

	it("is refused by other commands if an earlier job had it too", async () => {
		await expect(jobFor(["fit"], [job(FIRST, "fit", "aborted"), job(SECOND, "fit")])).rejects.toMatchObject({
			code: "usage.ambiguous_name",
			message: expect.stringMatching(/aaaaaaaaaaaa +study, aborted.*\n +bbbbbbbbbbbb +study, proposed/),
		});
	});

	it("cannot pose as another job's id", async () => {
		const jobs = [job(FIRST, "honest"), job(SECOND, FIRST)];
		expect(await jobFor([FIRST], jobs)).toBe(FIRST);
		expect(await jobFor([FIRST, "--wait", "1"], jobs)).toBe(FIRST);
		await expect(jobFor(["cccc", "--wait", "0.01"], [job(SECOND, "cccc")])).rejects.toMatchObject({
			code: "cli.wait_timeout",
		});
	});

	it.each(["aaaa", FIRST.slice(0, 12)])("is refused if another job's id starts with it: %s", async (name) => {
		const jobs = [job(FIRST, "other"), job(SECOND, name)];
		for (const words of [[name], [name, "--wait", "1"]])
			await expect(jobFor(words, jobs)).rejects.toMatchObject({
				code: "usage.ambiguous_name",
				message: expect.stringMatching(/a{32} +study.*\n +b{32} +named a+, study/),
			});
	});

	it("leaves other prefixes of ids working", async () => {
		const jobs = [job(FIRST, "aaaa"), job(SECOND, "fit")];
		expect(await jobFor(["aaaa"], jobs)).toBe("aaaa");
		expect(await jobFor(["bbbb"], jobs)).toBe("bbbb");
		expect(await jobFor(["bbbb", "--wait", "1"], jobs)).toBe(SECOND);
	});

	it("is awaited as an id if it could be one", async () => {
		await expect(jobFor(["2026", "--wait", "0.01"], [job(FIRST, "2026")])).rejects.toThrow(
			"for a job whose ID starts with 2026.",
		);
	});

	it("can be waited for", async () => {
		expect(await jobFor(["fit", "--wait", "60"], [], [job(FIRST, "fit")])).toBe(FIRST);
		const error = await jobFor(["fit", "--wait", "0.01"], []).catch((thrown) => thrown);
		expect(error.message).toBe("Waited 0.01 s for a member to propose the job fit.");
		expect(exitCodeOf(error)).toBe(exitCodes.timedOut);
	});

	it("is approved only after the request was shown, even if the node is still checking the job", async () => {
		const request = {
			id: FIRST,
			kind: "job",
			title: "fit",
			facts: [],
			stated: [],
			warnings: ["Exact."],
			decisions: [{ organization: "B", self: true, decision: "pending" }],
		};
		let looks = 0;
		const { session, printed } = stubSession({
			"job.status": () => ({ decision: "pending", now: {} }),
			"inbox.show": () =>
				looks++ === 0 ? Promise.reject(new AlthingError("inbox.not_found", "none")) : request,
		});

		await reviewJob(session, FIRST, true);

		expect(printed.join("")).toMatch(/Warning: +Exact\./);
		expect(printed.join("")).not.toMatch(/pending|Approve:|Refuse:/);
	});

	it.each([
		[{ predictions: {} }, true],
		[{}, false],
	])("shows a study that is given by its ID only if it validates a model", async (spec, isShown) => {
		const lists = { facts: [], stated: [], decisions: [] };
		const { session, printed } = stubSession({
			"job.status": () => ({ ...job(FIRST, "validate"), now: {} }),
			"job.show": () => ({ spec }),
			"inbox.show": () => ({ id: FIRST, kind: "job", title: "validate", warnings: ["Overlap."], ...lists }),
		});

		await reviewTrial(session, FIRST, true);

		expect(/Warning: +Overlap\./.test(printed.join(""))).toBe(isShown);
	});

	it("shows the request with --json too, on standard error", async () => {
		const request = {
			id: FIRST,
			kind: "job",
			title: "fit",
			facts: [],
			stated: [],
			warnings: ["Exact."],
			decisions: [],
		};
		const { session } = stubSession({ "job.status": () => ({}), "inbox.show": () => request });
		const [stdout, stderr] = [{ write: vi.fn() }, { write: vi.fn() }];

		await reviewJob({ ...session, out: createOutput(true, { stdout, stderr }) }, FIRST, undefined);

		expect(stderr.write).toHaveBeenCalledWith(expect.stringMatching(/Warning: +Exact\./));
		expect(stdout.write).not.toHaveBeenCalled();
	});
});

describe("a request's name", () => {
	const request = (requestId: string, kind: string, organization?: string) => ({
		requestId,
		kind,
		organization,
		subject: "peer-a",
		requestedAt: AT,
	});
	const sessionWith = (...pending: object[]) =>
		stubSession({
			"federation.show": () => ({
				pending,
				members: [{ peer: "peer-a", organization: "A", connected: true }],
			}),
		});

	it("is the newcomer's, or says what would change", async () => {
		const { session } = sessionWith(
			request("1111", "join", "B"),
			request("2222", "amend"),
			request("3333", "expel"),
		);
		expect(await requestIds(session, ["B", "amendment", "expel A"], undefined)).toEqual([
			"1111",
			"2222",
			"3333",
		]);
		await expect(requestIds(session, ["A"], 60)).rejects.toThrow("A is already a member.");
	});

	it("is refused if two nodes ask to join under it", async () => {
		const { session } = sessionWith(request(FIRST, "join", "B"), request(SECOND, "join", "B"));
		await expect(requestIds(session, ["B"], 60)).rejects.toMatchObject({ code: "usage.ambiguous_name" });
	});

	it("is never taken for the start of another request's id", async () => {
		const { session } = sessionWith(request("3d".repeat(16), "expel"));
		await expect(requestIds(session, ["3d"], undefined)).rejects.toThrow("No request named 3d is pending");
	});

	it("is refused if another request's id starts with it", async () => {
		const { session } = sessionWith(request(FIRST, "expel"), request(SECOND, "join", "aaaa"));
		await expect(requestIds(session, ["aaaa"], undefined)).rejects.toMatchObject({
			code: "usage.ambiguous_name",
		});
		expect(await requestIds(session, ["aaaaa"], undefined)).toEqual(["aaaaa"]);
	});

	it("cannot pose as another kind of request", async () => {
		for (const name of ["amendment", "expel A", "leave A"]) {
			const { session } = sessionWith(request(FIRST, "join", name));
			await expect(requestIds(session, [name], 0.01)).rejects.toMatchObject({ code: "cli.wait_timeout" });
		}
	});

	it("is refused if a connected member has it, even while a namesake asks to join", async () => {
		const { session } = sessionWith(request(FIRST, "join", "A"));
		await expect(requestIds(session, ["A"], 60)).rejects.toThrow("A is already a member.");
		expect(await requestIds(session, [FIRST], 60)).toEqual([FIRST]);
	});

	it("is refused for the expulsion of one of two namesakes", async () => {
		const members = ["peer-a", "peer-b"].map((peer) => ({ peer, organization: "A", connected: false }));
		const { session } = stubSession({
			"federation.show": () => ({
				pending: [request(FIRST, "expel"), request(SECOND, "join", "A")],
				members,
			}),
		});
		await expect(requestIds(session, ["expel A"], undefined)).rejects.toMatchObject({
			code: "usage.ambiguous_name",
		});
		expect(await requestIds(session, ["A"], undefined)).toEqual([SECOND]);
	});

	it("stops the whole command if one of several is unknown", async () => {
		const { session } = sessionWith(request(FIRST, "join", "B"));
		await expect(requestIds(session, ["B", "C"], undefined)).rejects.toMatchObject({
			code: "federation.request_not_found",
		});
	});

	it("says for whom the command waits", async () => {
		const { session, printed } = sessionWith(request(FIRST, "join", "B"));
		await expect(requestIds(session, ["B", "C"], 0.3)).rejects.toThrow("Waited 0.3 s for C to ask to join.");
		expect(printed).toEqual(["Waiting for C to ask to join ...\n"]);
	});
});

it("resolves the short name of a job without a model, so that the node can say why it has none", async () => {
	const { session } = stubSession({
		"model.list": () => ({ models: [] }),
		"job.list": () => ({ jobs: [job(FIRST, "cox", "missed")] }),
	});
	expect(await jobIdOf(session, "cox", { list: namedModels })).toBe(FIRST);
	await expect(jobIdOf(session, "glm", { list: namedModels })).rejects.toMatchObject({
		code: "job.not_found",
	});
});

describe("a name that is shorter than any id", () => {
	/** Each look at the node finds the next list of jobs. */
	async function runCommand(line: string, ...lists: object[][]) {
		const { session, printed } = stubSession({
			"job.list": () => ({ jobs: lists.length > 1 ? lists.shift() : lists[0] }),
			"job.keys": () => ({}),
			"inbox.list": () => ({ requests: [] }),
			"inbox.show": ({ request: id }) => {
				expect(id).toBe(FIRST);
				return { id, kind: "job", title: "Job ill", facts: [], stated: [], warnings: [], decisions: [] };
			},
		});
		const program = new Command();
		for (const register of [registerInbox, registerDisk])
			register(program, (bound, handler) =>
				bound.action(async () => void (await handler(session, bound.args, bound.opts()))),
			);
		await program.parseAsync(line.split(" "), { from: "user" });
		return printed.join("");
	}

	it("is awaited as an id if it could be one", async () => {
		await expect(jobFor(["2026", "--wait", "0.01"], [job(FIRST, "2026")])).rejects.toThrow(
			"for a job whose ID starts with 2026.",
		);
	});

	it("can be waited for", async () => {
		expect(await runCommand("inbox ill --wait 60", [], [job(FIRST, "ill")])).toContain("Job ill");
		expect((await run("approve", ["ill", "--wait", "60"], [[], [job(FIRST, "ill")]])).id).toBe(FIRST);
	});

	it.each([
		["inbox ill", "inbox.not_found"],
		["disk free ill", "job.not_found"],
	])("is reported as unknown by %s", async (line, code) => {
		await expect(runCommand(line, [])).rejects.toMatchObject({ code });
	});
});
