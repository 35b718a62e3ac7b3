/** After a restart at any round, the ledger's charges name the events that an uninterrupted node knows to be paid. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { gaussian, selfComposed } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { paidEvents } from "#src/techniques/vertical/paidEvents.ts";
import { scheduleOf } from "#src/techniques/vertical/schedule.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { federationOf, splitByColumns } from "./columns.ts";

const datasets = await splitByColumns("breast-cancer", 2);
const job = {
	name: "cancer",
	technique: "vertical_learning",
	data: { set: "breast-cancer", records: 40, classes: ["benign", "malignant"] },
	model: { kind: "split_logistic_regression" },
	training: { epochs: 3, batch: 16, learningRate: 1 },
	privacy: { mechanism: "none" },
};
const charged = (round: number, events: number) =>
	PARTITIONS.map((partition) => ({ round, partition, event: selfComposed(gaussian(2), events) }));

it("finds the paid events at every round, whichever rounds a participant without labels misses", async () => {
	const missed = fc.array(fc.boolean(), { minLength: 19, maxLength: 19 });
	await fc.assert(
		fc.property(missed, (isAway) => {
			const federation = federationOf(job, datasets, 1);
			const { schedule } = federation.plan;
			const nodes = datasets.map(() => ({ paid: new Set<string>(), charges: charged(0, 0) }));
			for (let round = 0; round < schedule.rounds; round++) {
				const away = round > 0 && isAway[round] ? [0] : [];
				federation.round(round, away);
				for (const [place, { paid, charges }] of nodes.slice(away.length).entries()) {
					const unpaid = federation.participations[place]!.filter((name) => !paid.has(name));
					for (const name of unpaid) paid.add(name);
					charges.push(...charged(round, unpaid.length));
				}
				for (const [index, { paid, charges }] of nodes.entries())
					expect(paidEvents(schedule, charges, index === 1)).toEqual(paid);
			}
		}),
		{ seed: 1, numRuns: sampleSize(30) },
	);
});

it("counts nothing as paid that a crash left charged to one partition", () => {
	const schedule = scheduleOf(federationOf(job, datasets, 1).spec);
	expect(paidEvents(schedule, charged(1, 2), false)).toEqual(new Set(["activation/0", "gradient/0"]));
	expect(paidEvents(schedule, charged(1, 2).slice(0, 1), false)).toEqual(new Set());
});
