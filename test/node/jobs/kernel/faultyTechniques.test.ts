/** Three members run a technique with a mistake. The kernel makes it harmless, or releases nothing. */
import { expect, it, vi } from "vitest";
import { datasets, type Member, startMembers } from "../containment/member.ts";
import { NOISE_MULTIPLIER } from "./faultyTechnique.ts";

vi.mock("#src/catalog/allTechniques.ts", async (original) => ({
	...(await original<object>()),
	tally: (await import("./faultyTechnique.ts")).tally,
}));

/** 999 labels of 1, and one of a million. */
const labels = Float32Array.from({ length: 1000 }, (_, row) => (row === 500 ? 1e6 : 1));
const table = { rows: labels.length, columns: ["x"], features: new Float32Array(labels.length), labels };
/** Ten standard deviations of three noise shares, of which one may be the only honest one. */
const NOISE = 10 * Math.sqrt(3) * 1.01 * NOISE_MULTIPLIER;

async function submitted(mistake: string) {
	const members = await startMembers();
	const records = vi.fn(async () => table);
	for (const member of members) await member.start({ datasets: { ...datasets, records } as never });
	return { members, records, job: await members[0].submit(mistake) };
}

const spentBy = ({ options }: Member) => options.budgets.ledger.totals.spent("patients").epsilon;

it.each(["none", "no-clipping", "record-in-error"])(
	"the mistake %s leaves a private sum",
	async (mistake) => {
		const { members, job } = await submitted(mistake);
		for (const member of members) {
			await member.until(job, "completed");
			const shown = await member.jobs.show({ job });
			expect(Math.abs((shown.answer as { total: number }).total - 3000)).toBeLessThan(NOISE);
			expect(JSON.stringify([shown, await member.options.store.audit.latest(99, { job })])).not.toContain(
				"Smith",
			);
			expect(spentBy(member)).toBeGreaterThan(0.5);
		}
	},
);

it.each(["no-charge", "no-statement", "no-round-charge", "one-partition", "no-noise", "little-noise"])(
	"the mistake %s releases nothing",
	async (mistake) => {
		const { members, records, job } = await submitted(mistake);
		for (const member of members) {
			await member.checkUntil(job, { reason: expect.stringContaining("a bug in the technique") });
			expect(await member.options.store.audit.latest(9, { job, types: ["release.made"] })).toEqual([]);
			expect(spentBy(member)).toBe(0);
		}
		expect(records.mock.calls.length === 0).toBe(mistake === "no-charge" || mistake === "no-statement");
	},
);
