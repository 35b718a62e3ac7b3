/** The findings that only curves and Cox models report. */
import { z } from "zod";
import { defineFindings } from "../findings/table.ts";

const smallestCell = z.number();

export const curveFindings = defineFindings(
	{
		"study.short_follow_up/restricted_mean": { time: z.number() },
		"study.short_follow_up/grouped_mean": { time: z.number() },
		"study.disclosive/curve_strata": { smallestCell },
		"study.disclosive/curve_persons": { smallestCell },
	},
	{
		"study.short_follow_up/restricted_mean": ({ time }) =>
			`The follow-up of a group ends before ${time}, so that group has no restricted mean. Set \`restrictedMean\` to a time that every curve reaches.`,
		"study.short_follow_up/grouped_mean": ({ time }) =>
			`A group has no restricted mean, because its curve ends before ${time}, or because it has so few events by then that the mean would reveal their times. Set \`restrictedMean\` to another time, or merge groups.`,
		"study.disclosive/curve_strata": ({ smallestCell }) =>
			`In one of the strata, a group has fewer than ${smallestCell} records or persons. Merge strata, or use the score test of a Cox model with strata().`,
		"study.disclosive/curve_persons": ({ smallestCell }) =>
			`In one group, all records with an event, or all without one, belong to fewer than ${smallestCell} persons. Keep one record per person with \`onePerPerson\`, or merge groups.`,
	},
);

export const coxFindings = defineFindings(
	{
		"study.omitted_times": { times: z.array(z.number()), smallestCell },
		"study.no_baseline": {},
		"study.repeated_persons/risks": {},
		"study.disclosive/few_competing": { smallestCell },
		"study.no_competing_events": {},
		"study.disclosive/few_in_period": { period: z.string(), index: z.number(), smallestCell },
	},
	{
		"study.omitted_times": ({ times, smallestCell }) =>
			`Risks were not estimated at ${times.join(", ")}. Each time needs at least ${smallestCell} records or persons with an event since the previous time, and at least ${smallestCell} who are still followed. Choose other \`times\`.`,
		"study.no_baseline": () =>
			"The study could not estimate a pooled baseline hazard, so it cannot predict survival at `times`. Use fewer strata, or set a `horizon`.",
		"study.repeated_persons/risks": () =>
			"Some persons have several rows, which the variance of the baseline hazard treats as independent. If a person can have several events, the intervals of risks are too narrow. Keep one row with `onePerPerson`.",
		"study.disclosive/few_competing": ({ smallestCell }) =>
			`Fewer than ${smallestCell} records or persons have a competing event, and a Fine-Gray model would single them out. Remove \`competing\` to censor them.`,
		"study.no_competing_events": () =>
			"No record has a competing event, so the estimates are those of a Cox model. Check the levels in `competing`.",
		"study.disclosive/few_in_period": ({ period, smallestCell }) =>
			`Fewer than ${smallestCell} records or persons have an event in the period ${period}. Remove or move a time in \`splitAt\`.`,
	},
);
