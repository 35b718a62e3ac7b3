/** What a result says about its differences from the same formula on pooled records. */
import { expect, it } from "vitest";
import { studyDisclosure } from "#src/techniques/study/disclosure.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { fitOn, jobOn, makeHospitals, model } from "../mixed/hospitals.ts";

const TABLE = makeHospitals(new Array<number>(12).fill(20));

function present(formula: string) {
	const spec = model(formula);
	const [job, fit] = [jobOn(TABLE, spec), fitOn(TABLE, spec)];
	const answer = { analyses: [fit], organizations: 3, rounds: 1 };
	const outcome = { answer, contributors: 3, nameOf: String, disclosure: studyDisclosure(job) };
	const { caveats = [], notes } = presentStudy(job, outcome).result!.sections![0]!;
	expect(notes).toEqual(expect.arrayContaining([...caveats]));
	return { fit, caveats };
}

it.each(["(1 | h)", "(x | h)", "strata(h)", "cluster(h)"])("says that %s splits clusters", (term) => {
	expect(present(`y ~ x + ${term}`).caveats).toEqual([
		"Clusters with the same value of h at different organizations count as different clusters.",
	]);
});

it.each(["(1 | site)", "(1 | site/h)", "strata(site())", "cluster(site())"])(
	"has no caveat for %s",
	(term) => {
		expect(present(`y ~ x + ${term}`).caveats).toEqual([]);
	},
);

it.each(["ns(x, 3)", "ns(x, knots = c(0.1))"])("gives the call that has the knots of %s", (term) => {
	const { fit, caveats } = present(`y ~ ${term}`);
	const [, call] = /^R would choose other knots .* write (.*)\.$/.exec(caveats[0]!)!;
	const again = present(`y ~ ${call}`);
	expect(again.caveats).toEqual([]);
	expect(again.fit.coefficients.map(({ estimate }) => estimate)).toEqual(
		fit.coefficients.map(({ estimate }) => expect.closeTo(estimate!, 6)),
	);
});
