/** What must hold after every event. */
import { expect } from "vitest";
import type { Consortium } from "./consortium.ts";
import { COUNT } from "./jobs.ts";
import { type Member, ROWS_PER_DELIVERY } from "./member.ts";
import { eventually } from "./patience.ts";

/** Runs a job with all members, and checks what each node then does by itself and on request. */
export async function expectHealthy(consortium: Consortium, spec: Record<string, unknown>): Promise<void> {
	await consortium.untilLinked();
	await consortium.catchUp();

	const { members } = consortium;
	const { history, answer } = await consortium.run(spec);
	expect(history.at(-1)?.survivors).toHaveLength(members.length);
	if (spec === COUNT) expectAllCounted(answer, members);

	const sizes = await Promise.all(members.map(async (one) => (await one.call("audit.witnesses", {})).size));
	await consortium.live(1);
	await Promise.all(members.map((member, place) => expectRoutines(member, sizes[place]!)));

	await consortium.everyone(expectRecordsVerify);
}

/** The noise's standard error is about 5, so the count shows whether every delivery was read. */
function expectAllCounted(answer: unknown, members: readonly Member[]): void {
	const rows = members.reduce((sum, { deliveries }) => sum + deliveries * ROWS_PER_DELIVERY, 0);
	const { count } = answer as { count: { value: number } };
	expect(Math.abs(count.value - rows)).toBeLessThan(ROWS_PER_DELIVERY / 2);
}

/**
 * Expects that the node has audited its ledger and had its log witnessed, both unasked.
 * @param logSize the size of its log after the last job
 */
async function expectRoutines(member: Member, logSize: number): Promise<void> {
	const charge = await member.latestEntry("budget.charged");
	await eventually(async () => {
		const audit = await member.latestEntry("observed.ledger");
		const about = `the automatic ledger audit at ${member.organization}`;
		expect(audit?.facts, about).toMatchObject({ differences: 0, overdrawn: 0 });
		expect(audit?.facts.logSize, about).toBeGreaterThan(charge!.index);
	});

	await eventually(async () => {
		const { logs } = await member.call("audit.witnesses", {});
		const about = `the witnesses of ${member.organization}`;
		expect(logs.find(({ self }) => self)?.cosignedSize, about).toBeGreaterThanOrEqual(logSize);
		expect(logs.filter(({ alarm }) => alarm !== undefined)).toEqual([]);
	});
}

async function expectRecordsVerify(member: Member): Promise<void> {
	expect(await member.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
	expect(await member.call("audit.verify", {})).toMatchObject({ holds: true });
	expect(member.eventsOf("audit.disputed")).toEqual([]);
	expect(member.log.filter(({ level }) => level === "error" || level === "fatal")).toEqual([]);
}
