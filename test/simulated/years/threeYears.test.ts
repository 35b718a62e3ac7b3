/** Three years of one federation. Each test lives through ordinary weeks, and then through one event. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { sampleSize } from "../../sampleSize.ts";
import { Consortium, DAY_MS } from "./consortium.ts";
import { expectHealthy } from "./health.ts";
import { COUNT, STUDY, TRAINING } from "./jobs.ts";
import { leap } from "./leap.ts";
import { BUDGET_PERIOD_DAYS, DATASET, type Member } from "./member.ts";
import { eventually } from "./patience.ts";

/**
 * The ordinary days before each event. With the events themselves, they add up to more than three years in a release, and
 * otherwise to enough for every budget and standing approval to be renewed once.
 */
const GAP_DAYS = Number(process.env.ALTHING_YEARS_GAP_DAYS ?? sampleSize(123, 36));
const BACKUP_AGE_DAYS = 20;

const consortium = new Consortium();
const { north, harbor, lakeside, summit } = consortium;
let hasFailed = false;

beforeAll(() => consortium.found());
afterAll(() => consortium.end());

function event(title: string, job: Record<string, unknown>, happen: () => Promise<void>): void {
	it(title, async () => {
		expect(hasFailed, "an earlier event has failed").toBe(false);
		hasFailed = true;
		await consortium.live(GAP_DAYS);

		await happen();
		await expectHealthy(consortium, job);
		hasFailed = false;
	});
}

async function epochOf(member: Member): Promise<number> {
	return (await member.call("keys.show", {})).key?.epoch ?? 0;
}

async function accountOf(member: Member) {
	const { accounts } = await member.call("budget.tree", {});
	return accounts.find(({ account }) => account === DATASET)!;
}

async function restart(): Promise<void> {
	await consortium.stop();
	await consortium.start();
}

async function outage(days: number): Promise<void> {
	await consortium.stop();
	await leap(days * DAY_MS);
	await consortium.start();

	await consortium.everyone(async (member) => {
		const mending = expect.stringContaining("`althing budget clock --confirm`");
		expect((await member.call("node.status", {})).pausedRenewal).toEqual(mending);
		expect(member.log).toContainEqual(expect.objectContaining({ level: "warn", msg: mending }));
	});
	await consortium.untilKeyIsFresh();
	await consortium.followDoctor();
	expect(await harbor.call("node.status", {})).not.toHaveProperty("pausedRenewal");
}

event("a member loses its disk", COUNT, async () => {
	await consortium.liveUntilFreeFor(BACKUP_AGE_DAYS + 1);
	const backup = join(lakeside.home, "backup");
	await lakeside.althing("backup", backup);
	await consortium.live(BACKUP_AGE_DAYS);
	await consortium.run(COUNT);
	const spentBefore = (await accountOf(lakeside)).epsilonSpent!;

	await lakeside.kill();
	await rm(lakeside.directory, { recursive: true });
	await lakeside.althing("restore", backup, "--passphrase-file", lakeside.passphraseFile);
	await lakeside.start();

	for (const member of consortium.members.filter((other) => other !== lakeside)) {
		const { pending } = await member.untilFederation("the request", ({ pending }) => pending.length > 0);
		await member.althing("federation", "approve", pending[0]!.requestId);
	}
	await consortium.untilLinked();
	await consortium.untilKeyIsFresh();
	// The backup is more than seven days old, and the missed jobs are charged by the budget clock.
	await lakeside.althing("budget", "clock", "--confirm");
	await eventually(async () => expect((await lakeside.call("budget.missed", {})).stage).toBe("collected"));
	await consortium.followDoctor();
	await consortium.approveCensus(lakeside);
	expect((await accountOf(lakeside)).epsilonSpent).toBeGreaterThanOrEqual(spentBefore);
});

event("everyone restarts", TRAINING, restart);

event("everyone is down for 8 days", COUNT, () => outage(8));

event("the founder is down for 40 days", STUDY, async () => {
	await consortium.liveUntilFreeFor(41);
	const missed = await epochOf(north);
	await north.stop();
	await consortium.liveWithout(north, 40);
	expect(await epochOf(harbor)).toBeGreaterThan(missed);

	await north.start();
	await consortium.untilLinked();
	await consortium.untilKeyIsFresh();
	await consortium.followDoctor();
});

event("a member joins", COUNT, async () => {
	await summit.install();
	await summit.register();
	await consortium.admit([summit], [lakeside, north]);
	await consortium.approveCensus(summit);
	await consortium.replaceKey(north, [harbor, lakeside]);
});

event("the founder leaves", COUNT, async () => {
	await north.althing("federation", "leave");
	consortium.members = consortium.members.filter((member) => member !== north);
	await consortium.untilLinked();
	await north.stop();
});

event("everyone is down for 40 days", COUNT, () => outage(40));

event("everyone loses power", TRAINING, async () => {
	await consortium.everyone((member) => member.kill());
	await consortium.start();
});

it("has renewed its budgets and key shares all along", async () => {
	const { day } = consortium;
	expect(day).toBeGreaterThan(BUDGET_PERIOD_DAYS + 40);

	// A period ends at the first step after its last day, which an outage can delay.
	const { period } = await accountOf(harbor);
	expect(period.number).toBeGreaterThanOrEqual(Math.floor(day / (BUDGET_PERIOD_DAYS + 40)));
	expect(period.number).toBeLessThanOrEqual(day / BUDGET_PERIOD_DAYS);
	expect(await epochOf(harbor)).toBeGreaterThan(day / 45);
});
