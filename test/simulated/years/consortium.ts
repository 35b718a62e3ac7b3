/** A federation, and what its people do from week to week. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { readClock } from "../../machines.ts";
import { CENSUS, PURPOSE } from "./jobs.ts";
import { leap } from "./leap.ts";
import { DATASET, Member } from "./member.ts";
import { eventually } from "./patience.ts";
import { followDoctor } from "./remedies.ts";

const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
/** Short enough to meet every warning before its deadline. */
const STEP_MS = 12 * DAY_MS;
const APPROVAL_DAYS = 365;

export class Consortium {
	readonly #base = mkdtempSync(join(tmpdir(), "althing-years-"));
	readonly #foundedMs = readClock();
	readonly north = new Member(this.#base, "North");
	/** Its analyst owns the schedule, and it submits the other jobs. */
	readonly harbor = new Member(this.#base, "Harbor");
	readonly lakeside = new Member(this.#base, "Lakeside");
	readonly summit = new Member(this.#base, "Summit");
	members = [this.north, this.harbor, this.lakeside];

	/** The number of whole days since the founding. */
	get day(): number {
		return Math.floor((readClock() - this.#foundedMs) / DAY_MS);
	}

	/** Follows docs/tutorials/three-organizations.md, and adds a quarterly job under an analyst's token. */
	async found(): Promise<void> {
		const { north, harbor, lakeside } = this;
		await this.everyone((member) => member.install());
		await north.althing("federation", "create", "years", "--preset", "private-training");
		await this.admit([harbor, lakeside], [north]);
		await this.everyone((member) => member.register());
		await Promise.all([north, lakeside].map((member) => this.approveCensus(member)));

		const { token } = await harbor.call("token.create", { name: "ann", role: "data_scientist" });
		const ann = harbor.connect(token);
		const start = new Date(readClock() + 10 * DAY_MS).toISOString();
		await ann.call("schedule.add", {
			name: CENSUS.name,
			spec: CENSUS,
			every: "quarter",
			yearlyEpsilon: 4,
			start,
		});
	}

	/** Admits newcomers by ticket. Each confirms the charter with a member other than its inviter. */
	async admit(newcomers: readonly Member[], approvers: readonly [Member, ...Member[]]): Promise<void> {
		const [inviter] = approvers;
		const names = newcomers.map(({ organization }) => organization);
		await inviter.althing("federation", "invite", ...names, "--output", this.#base);
		for (const newcomer of newcomers) {
			const ticket = join(this.#base, `${newcomer.organization.toLowerCase()}.ticket`);
			await newcomer.althing("federation", "join", "--ticket-file", ticket);
		}
		for (const member of approvers) await member.althing("federation", "approve", ...names, "--wait", "60");

		this.members = [...new Set([...this.members, ...newcomers])];
		await this.untilLinked();
		for (const newcomer of newcomers) {
			const other = this.members.find((member) => member !== newcomer && member !== inviter)!;
			const { charterHash } = await other.call("federation.show", {});
			await newcomer.call("federation.confirm", { charterHash });
		}
	}

	/** Replaces the key after the threshold has risen, which `doctor` asks for but one operator cannot do alone. */
	async replaceKey(proposer: Member, approvers: readonly Member[]): Promise<void> {
		await this.untilKeyIsFresh();
		const { checks } = await proposer.call("node.doctor", {});
		const remedies = checks.map(({ remedy }) => remedy).join();
		expect(remedies).toMatch(/`althing keys reshare --new-key`.*`althing federation approve`/);

		const { requestId } = await proposer.call("keys.reshare", { newKey: true });
		for (const member of approvers) await member.althing("federation", "approve", requestId, "--wait", "60");
		await this.everyone((member) =>
			eventually(async () => {
				expect((await member.call("keys.show", {})).key?.earlierThreshold).toBeUndefined();
			}),
		);
	}

	/** Grants the standing approval that lets the scheduled jobs start without a person. */
	async approveCensus(member: Member): Promise<void> {
		await member.call("approval.grant", {
			purpose: PURPOSE,
			members: [this.harbor.organization],
			dataset: DATASET,
			columns: "all",
			techniques: [CENSUS.technique],
			epsilon: 8,
			until: new Date(readClock() + APPROVAL_DAYS * DAY_MS).toISOString().slice(0, 10),
		});
	}

	async everyone(act: (member: Member) => Promise<unknown>): Promise<void> {
		await Promise.all(this.members.map(act));
	}

	/** Resolves when each member lists exactly the members, all connected. */
	untilLinked(): Promise<void> {
		const expected = this.members.map(({ organization }) => [organization, true]).sort();
		return this.everyone((member) =>
			eventually(async () => {
				const { members } = await member.call("federation.show", {});
				const links = members.map(({ organization, connected }) => [organization, connected]).sort();
				expect(links, `the links of ${member.organization}`).toEqual(expected);
			}),
		);
	}

	/** Lets time pass while a member is down. The others refresh the key without it. */
	async liveWithout(away: Member, days: number): Promise<void> {
		const present = this.members.filter((member) => member !== away);
		for (let leftMs = days * DAY_MS; leftMs > 0; leftMs -= STEP_MS) {
			await leap(Math.min(leftMs, STEP_MS));
			for (const member of present)
				await eventually(async () => expect((await member.call("keys.show", {})).renewal).toBeNull());
		}
	}

	/** Lives on until the schedule's next job is at least this many days away. */
	async liveUntilFreeFor(days: number): Promise<void> {
		const { nextAt } = await this.harbor.call("schedule.show", { name: CENSUS.name });
		const leftDays = Math.ceil((Date.parse(nextAt) - readClock()) / DAY_MS);
		if (leftDays <= days) await this.live(leftDays);
	}

	/** Lives through ordinary weeks: records arrive, the schedule runs, and operators do what `doctor` says. */
	async live(days: number): Promise<void> {
		for (let leftMs = days * DAY_MS; leftMs > 0; leftMs -= STEP_MS)
			await this.#step(Math.min(leftMs, STEP_MS));
	}

	/** Lets the nodes catch up on what fell due while they were stopped, or while they waited for a person. */
	catchUp(): Promise<void> {
		return this.#step(HOUR_MS);
	}

	/** Has the other members approve a job by hand, and waits for its result. */
	async run(spec: Record<string, unknown>): Promise<JobDetail> {
		const { id: job } = await this.harbor.call("job.submit", { spec });
		await this.everyone(async (member) => {
			if (member === this.harbor) return;
			await member.untilJob(job, () => member.eventsOf("job.approval_wanted", job).length > 0);
			await member.call("job.approve", { job });
		});

		return this.#untilCompleted(job);
	}

	/** Stops every node, and expects an orderly end. */
	stop(): Promise<void> {
		return this.everyone(async (member) => {
			const { code, stderr } = await member.stop();
			expect(code, stderr.slice(-2000)).toBe(0);
		});
	}

	async start(): Promise<void> {
		await this.everyone((member) => member.start());
		await this.untilLinked();
	}

	followDoctor(): Promise<void> {
		return this.everyone(followDoctor);
	}

	async end(): Promise<void> {
		await Promise.all([this.north, this.harbor, this.lakeside, this.summit].map((member) => member.kill()));
		rmSync(this.#base, { recursive: true, force: true });
	}

	async #step(durationMs: number): Promise<void> {
		const schedule = () => this.harbor.call("schedule.show", { name: CENSUS.name });
		const before = await schedule();
		// A period that begins while the step's checks run would escape them.
		const marginMs = Date.parse(before.nextAt) - (readClock() + durationMs);
		const isDue = marginMs < HOUR_MS;
		if (isDue) await this.everyone((member) => member.deliver());

		await leap(durationMs + (isDue && marginMs > 0 ? HOUR_MS : 0));

		if (isDue) {
			const job = await eventually(async () => {
				const { runs, problem } = await schedule();
				expect(runs[before.runs.length]?.job, `day ${this.day}: ${problem?.message}`).toBeDefined();
				return runs[before.runs.length]!.job!;
			});
			await this.#untilCompleted(job);
		}
		await this.untilKeyIsFresh();
		await this.#untilLogsAreVerified();
		await this.followDoctor();
	}

	/** Resolves when each node has verified its audit log within a day, unasked. */
	#untilLogsAreVerified(): Promise<void> {
		return this.everyone((member) =>
			eventually(async () => {
				const verification = await member.latestEntry("log.verified");
				const about = `the daily verification at ${member.organization}`;
				expect(verification?.facts, about).toMatchObject({ holds: true });
				expect(Date.parse(verification!.time), about).toBeGreaterThan(readClock() - DAY_MS);
			}),
		);
	}

	/** Resolves when no refresh is due, and every member knows that all have their shares. */
	untilKeyIsFresh(): Promise<void> {
		const expected = this.members.map(({ organization }) => [organization, true]).sort();
		return this.everyone((member) =>
			eventually(async () => {
				const { key, renewal, making } = await member.call("keys.show", {});
				const holders = key?.holders.map(({ organization, ready }) => [organization, ready]).sort();
				expect({ holders, renewal, making }, `the key at ${member.organization}`).toEqual({
					holders: expected,
					renewal: null,
					making: null,
				});
			}),
		);
	}

	async #untilCompleted(job: string): Promise<JobDetail> {
		await this.everyone((member) => member.untilCompleted(job));
		return this.harbor.call("job.show", { job });
	}
}
