/** A cheating submitter proposes parts of a study to one member, which holds the analyses 2 and 3 (from 0). */
import { describe, expect, it } from "vitest";
import { requireSameRecords, sameRowsCheck } from "../../node/jobs/admission/partRules.ts";
import { StudyNotes } from "../../node/jobs/admission/studyNotes.ts";
import { HeldStudies } from "../../node/jobs/heldStudies.ts";
import { studyPart } from "../../src/techniques/study/held/studyPart.ts";
import { jobOf, schemaOf } from "../src/techniques/study/trial/trying.ts";

const MEMBERS = ["cheater", "other", "us"];
const analyses = [20, 21, 22, 23].map((age) => ({
	kind: "table_one",
	columns: ["age"],
	where: `age > ${age}`,
}));
const STUDY = jobOf(schemaOf({ age: [20, 30] }), { analyses });
const PROPOSAL = { submitter: "cheater", charterHash: new Uint8Array(32), createdAt: "today" };
const datasets = { get: () => ({ addedAt: "monday" }), deliveries: { pin() {} } };

interface Cheat {
	readonly members?: string[];
	readonly keys?: object;
	readonly proposal?: object;
}

function runtimeOf(jobId: string, spec: object, proposal: object) {
	const agreement = {
		isOpen: true,
		started: undefined as object | undefined,
		responses: ["cheater", "other"].map((peer) => ({ peer, accept: true })),
		holds: new Map([["us", { analyses: [2, 3], isFinal: false }]]),
		declines: new Map<string, number[]>(),
		awaited: ["us"],
	};
	const guard = (step: () => Promise<void>) => step();
	return {
		jobId,
		spec,
		proposal,
		agreement,
		guard,
		self: "us",
		charter: { members: MEMBERS },
		departed: [],
		reconsiderStart() {},
	};
}

/** Has the node's admission and notes. Its policy accepts whatever they let through. */
class Member {
	readonly study = runtimeOf("study", STUDY, PROPOSAL);
	readonly jobs = new Map([["study", this.study]]);
	notes!: StudyNotes;
	#held!: HeldStudies;
	readonly #stored = new Map<string, object>();
	readonly #answers = new Map<object, string>();

	/** Starts, or restarts with the stored notes. */
	async start(): Promise<this> {
		const collection = () => ({ entries: () => this.#stored, put: this.#stored.set.bind(this.#stored) });
		this.notes = await StudyNotes.open({ collection } as never);
		const decisions = {
			responses: { refuse: (job: object, reason: string) => this.#answers.set(job, reason) },
			byPolicy: {
				answerPart: (job: object, _: unknown, misfit: () => string | undefined) =>
					this.#answers.set(job, misfit() ?? "accepted"),
			},
		};
		const states = { of: () => "proposed", hasEnded: () => false };
		const parts = { notes: this.notes, known: this.jobs, closed: new Map(), states, shutdown: {}, decisions };
		this.#held = new HeldStudies({ datasets, publish() {} } as never, parts as never, Promise.resolve());
		return this;
	}

	async answer(indices: number[], { members = MEMBERS, keys, proposal }: Cheat = {}): Promise<string> {
		const spec = { ...studyPart(STUDY, { job: "study", analyses: indices }, members), ...keys };
		const part = runtimeOf(`part ${this.jobs.size}`, spec, { ...PROPOSAL, ...proposal });
		this.jobs.set(part.jobId, part);
		this.#held.advance(part as never);
		await this.#held.settled();
		return this.#answers.get(part) ?? "unanswered";
	}

	async runFirstPart(): Promise<void> {
		expect(await this.answer([0])).toBe("accepted");
		this.jobs.get("part 1")!.agreement.started = {};
	}

	async declineLastAnalysis(): Promise<void> {
		await this.notes.add("study", { declined: { analyses: [3] } });
		this.study.agreement.holds.set("us", { analyses: [3], isFinal: true });
		this.study.agreement.declines.set("us", [3]);
	}
}

const [first, second, , last] = STUDY.analyses;
const CHEATS: [string, number[], Cheat, RegExp][] = [
	["a withheld analysis", [0, 3], {}, /we are holding/],
	["an added analysis", [0, 1], { keys: { analyses: [first, second, last] } }, /differs/],
	["a swapped analysis", [0, 1], { keys: { analyses: [first, last] } }, /differs/],
	[
		"an altered analysis",
		[0, 1],
		{ keys: { analyses: [first, { ...second, where: "age > 29" }] } },
		/differs/,
	],
	["a repeated index", [0], { keys: { partOf: { job: "study", analyses: [0, 0] } } }, /differs/],
	["an index beyond the study", [0], { keys: { partOf: { job: "study", analyses: [0, 4] } } }, /differs/],
	["an unknown study", [0], { keys: { partOf: { job: "none", analyses: [0] } } }, /no longer waiting/],
	[
		"a part as its study",
		[0],
		{ keys: { partOf: { job: "part 1", analyses: [0] } } },
		/differs|no longer waiting/,
	],
	["another dataset", [0, 1], { keys: { data: { ...STUDY.data, set: "other" } } }, /differs/],
	["any quorum", [0, 1], { keys: { waitFor: "quorum" } }, /differs/],
	["another submitter", [0, 1], { proposal: { submitter: "other" } }, /differs/],
	["another charter", [0, 1], { proposal: { charterHash: new Uint8Array(32).fill(1) } }, /differs/],
	["a later date", [0, 1], { proposal: { createdAt: "tomorrow" } }, /differs/],
	["fewer members", [0, 1], { members: ["cheater", "us", "us"] }, /leaves out|members differ/],
];

it.each(CHEATS)(
	"refuses a first part with %s, and still accepts an honest one",
	async (_, indices, cheat, reason) => {
		const member = await new Member().start();
		expect(await member.answer(indices, cheat)).toMatch(reason);
		expect(await member.answer([0, 1])).toBe("accepted");
	},
);

it("accepts one of two first parts that arrive together", async () => {
	const member = await new Member().start();
	expect(await Promise.all([member.answer([0]), member.answer([0, 1])])).toEqual([
		"accepted",
		"we have not decided on its study",
	]);
});

it("answers no part before its trial has ended, as after a restart", async () => {
	const member = await new Member().start();
	member.study.agreement.holds.clear();
	expect(await member.answer([0, 3])).toBe("unanswered");
	expect(member.notes.of("study")).toEqual({});
});

it("answers no last part before the first has started", async () => {
	const member = await new Member().start();
	await member.answer([0]);
	await member.declineLastAnalysis();
	expect(await member.answer([0, 1])).toBe("unanswered");
});

describe.each([false, true])("after a first part, with restarts: %s", (restarts) => {
	const goOn = async (member: Member) => (restarts ? member.start() : member);

	async function decidedMember(): Promise<Member> {
		const member = await new Member().start();
		await member.runFirstPart();
		await member.declineLastAnalysis();
		return goOn(member);
	}

	it.each<(typeof CHEATS)[number]>([
		...CHEATS,
		["a further member", [0, 1], { members: [...MEMBERS, "late"] }, /members differ/],
		["nothing new", [0], {}, /does not extend/],
		["none of the first part", [1, 2], {}, /does not extend/],
	])("refuses a last part with %s, and still accepts an honest one", async (_, indices, cheat, reason) => {
		const member = await decidedMember();
		expect(await member.answer(indices, cheat)).toMatch(reason);
		expect(await member.answer([0, 1, 2])).toBe("accepted");
	});

	it("runs neither a third part nor the study after the last", async () => {
		const member = await decidedMember();
		expect(await member.answer([0, 1])).toBe("accepted");
		await goOn(member);
		expect(await member.answer([0, 1, 2])).toContain("already has a last part");

		const start = (jobId: string, participants: string[]) => () =>
			requireSameRecords(
				{ ...member.jobs.get(jobId), participants } as never,
				member.notes,
				datasets as never,
			);
		expect(start("part 2", MEMBERS)).not.toThrow();
		expect(start("part 2", MEMBERS.slice(1))).toThrow("participants differ");
		expect(start("study", MEMBERS)).toThrow("replaced by its last part");
	});

	it("uses no sums of other rows than the first part read", async () => {
		const member = await decidedMember();
		await sameRowsCheck("part 1", member.notes)!("monday");
		await member.answer([0, 1]);
		await goOn(member);
		for (const jobId of member.jobs.keys()) {
			const checkRows = sameRowsCheck(jobId, member.notes)!;
			await expect(checkRows("tuesday")).rejects.toMatchObject({ code: "study.other_records" });
			await checkRows("monday");
		}
	});
});
