/** For each public table, a study as a paper would report it: Table 1, curves, nested models and subgroups. */
import type { Study } from "./trying.ts";

interface Paper extends Omit<Study, "analyses"> {
	readonly time: string;
	readonly event: string;
	readonly exposure: string;
	readonly described: string;
	/** Each model adds one of these to the one before. */
	readonly adjustments: readonly [string, ...string[]];
	readonly subgroups: readonly string[];
	readonly more?: readonly object[];
}

function studyOf({
	time,
	event,
	exposure,
	described,
	adjustments,
	subgroups,
	more = [],
	...keys
}: Paper): Study {
	const terms = (count: number) => [exposure, ...adjustments.slice(0, count)].join(" + ");
	const cox = (count: number) => ({ kind: "cox", formula: `Surv(${time}, ${event}) ~ ${terms(count)}` });
	const columns = described.split(" ");
	return {
		...keys,
		analyses: [
			{ kind: "table_one", by: exposure, columns },
			{ kind: "kaplan_meier", time, event },
			{ kind: "kaplan_meier", time, event, by: exposure },
			cox(0),
			...adjustments.map((_, at) => cox(at + 1)),
			{ kind: "glm", family: "binomial", formula: `${event} ~ ${terms(adjustments.length)}` },
			...subgroups.flatMap((where) => [
				{ kind: "table_one", by: exposure, columns, where },
				{ kind: "kaplan_meier", time, event, by: exposure, where },
				{ ...cox(1), where },
			]),
			...more,
		],
	};
}

export const ORDINARY_STUDIES: Record<string, Study> = {
	lung: studyOf({
		time: "time",
		event: "status",
		exposure: "sex",
		described: "age ph.ecog ph.karno pat.karno meal.cal wt.loss",
		adjustments: ["age", "factor(ph.ecog)", "ph.karno + pat.karno", "wt.loss", "meal.cal"],
		subgroups: ["age < 65", "age >= 65"],
		more: [
			{ kind: "cox", formula: "Surv(time, status) ~ sex * age + I(age^2)" },
			{ kind: "cox", formula: "Surv(time, status) ~ sex + ph.karno + log(meal.cal) + wt.loss", impute: true },
		],
	}),
	colon: studyOf({
		where: "etype = 2",
		derive: { many_nodes: { expression: "nodes > 4" } },
		time: "time",
		event: "status",
		exposure: "rx",
		described: "sex age obstruct perfor adhere nodes many_nodes differ extent surg",
		adjustments: [
			"age + obstruct",
			"sex + perfor + adhere",
			"log1p(nodes)",
			"factor(differ) + factor(extent)",
		],
		subgroups: ["sex = true", "sex = false", "many_nodes"],
		more: [
			{ kind: "cox", formula: "Surv(time, status) ~ rx * sex + ns(age, df = 3) + strata(surg)" },
			{ kind: "meta_analysis", formula: "Surv(time, status) ~ rx + age + nodes" },
			{ kind: "glm", formula: "status ~ rx + age + (1 | site())" },
		],
	}),
	pbc: studyOf({
		derive: { died: { expression: "status = 2" }, years: { expression: "time / 365.25", bounds: [0, 15] } },
		levels: { edema: [0, 0.5, 1] },
		time: "years",
		event: "died",
		exposure: "trt",
		described:
			"age sex ascites hepato spiders edema bili chol albumin copper alk.phos ast trig platelet protime stage",
		adjustments: [
			"age + log(bili)",
			"factor(edema) + log(albumin) + log(protime)",
			"factor(stage) + copper",
			"chol",
		],
		subgroups: ["sex = 'f'", "stage >= 3"],
		more: [
			{ kind: "glm", formula: "log(bili) ~ age + sex + albumin + platelet" },
			{
				kind: "cox",
				formula: "Surv(years, died) ~ age + log(bili) + log(chol) + log(copper) + ascites",
				impute: true,
			},
			{ kind: "cumulative_incidence", time: "time", event: "status", censored: 0, by: "sex" },
		],
	}),
	veteran: studyOf({
		time: "time",
		event: "status",
		exposure: "trt",
		described: "celltype karno diagtime age prior",
		adjustments: ["karno", "celltype", "age + diagtime + prior"],
		subgroups: ["karno >= 60", "karno < 60"],
		more: [{ kind: "cox", formula: "Surv(time, status) ~ trt + karno + strata(celltype)" }],
	}),
	flchain: studyOf({
		derive: {
			ages: { expression: "bin(age, 60, 70, 80)" },
			flc: { expression: "kappa + lambda", bounds: [0, 50] },
		},
		time: "futime",
		event: "death",
		exposure: "sex",
		described: "age ages kappa lambda flc creatinine mgus sample.yr",
		adjustments: ["age", "log(flc) + mgus", "creatinine", "ns(kappa, df = 3)"],
		subgroups: ["age < 70", "age >= 70", "not mgus"],
		more: [{ kind: "cox", formula: "Surv(futime, death) ~ ages * sex + factor(flc.grp)", horizon: 3650 }],
	}),
	gbsg2: studyOf({
		time: "time",
		event: "cens",
		exposure: "horTh",
		described: "age menostat tsize tgrade pnodes progrec estrec",
		adjustments: ["age + tsize", "menostat + tgrade", "sqrt(pnodes) + log1p(progrec) + log1p(estrec)"],
		subgroups: ["menostat = 'Pre'", "menostat = 'Post'", "estrec >= 10"],
		more: [
			{ kind: "propensity", name: "p", formula: "horTh ~ age + menostat + tsize + pnodes" },
			{ kind: "cox", formula: "Surv(time, cens) ~ horTh", weights: "p" },
			{ kind: "kaplan_meier", time: "time", event: "cens", by: "horTh", weights: "p" },
			{ kind: "cox", formula: "Surv(time, cens) ~ horTh + site()", baseline: "common" },
		],
	}),
	rotterdam: studyOf({
		derive: { failed: { expression: "recur or death" } },
		time: "dtime",
		event: "death",
		exposure: "hormon",
		described: "year age meno size grade nodes pgr er chemo",
		adjustments: ["age + size", "meno + factor(grade) + chemo", "ns(nodes, df = 3) + log1p(pgr) + log1p(er)"],
		subgroups: ["nodes > 0", "meno", "not meno"],
		more: [
			{ kind: "kaplan_meier", time: "rtime", event: "failed", by: "size" },
			{ kind: "glm", family: "poisson", formula: "death ~ hormon + age", offset: "log(dtime)" },
			{ kind: "validation", formula: "Surv(dtime, death) ~ age + size + log1p(nodes)", horizon: 1825 },
		],
	}),
};
