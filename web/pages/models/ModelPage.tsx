/** The page of one model: its metrics, files and model card. */

import {
	hasRareOutcome,
	informative,
	intervalLabel,
	modelCaveat,
} from "../../../src/techniques/training/evaluation/metricText.ts";
import { labelIn } from "../../../src/techniques/training/evaluation/qualityText.ts";
import { Figure, Folded } from "../../components/Figure.tsx";
import {
	Code,
	Facts,
	Failure,
	Loaded,
	Notice,
	Page,
	Section,
	Stat,
	Table,
	Time,
} from "../../components/index.ts";
import { counted, formatCount } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may, seesExactValues } from "../../rpc/session.ts";
import { Comparison } from "./Comparison.tsx";
import { CostStat } from "./Cost.tsx";
import { type Block, cardSections } from "./card.ts";
import { Estimate } from "./Estimate.tsx";
import { Files } from "./Files.tsx";
import { lossOf, nameScore, scoreOf, skillOf } from "./metrics.ts";
import { Quality } from "./Quality.tsx";

/** Longer nested lists, such as features, start collapsed. */
const MAX_UNFOLDED = 8;

export function ModelPage({ job }: { readonly job: string }) {
	const query = useQuery("model.show", { job }, { on: ["job.state", "job.round", "job.personal"], job });
	const { data } = query;
	return (
		<Page
			title={data?.name ?? "Model"}
			parent={{ title: "Models", href: href(["models"]) }}
			description={
				data && (
					<>
						{data.analysis
							? `Analysis ${data.analysis.number} of a study`
							: `The model after ${counted(data.round, "round")}`}
						, created <Time at={data.createdAt} />
					</>
				)
			}
			actions={
				data && (
					<a class="button" href={href(["jobs", data.job])}>
						Job
					</a>
				)
			}
		>
			<Loaded query={query}>
				{(model) => (
					<>
						{model.erasureWarning && <Notice tone="warning">{model.erasureWarning}</Notice>}
						<div class="stats">
							{skillOf(model) && (
								<Stat
									label={skillOf(model)!.title}
									value={<Estimate text={skillOf(model)!.text} />}
									detail="95 % interval"
								/>
							)}
							{!model.analysis && labelIn(model)?.kind !== "survival" && (
								<>
									<Stat
										label={nameScore(model)}
										value={<Estimate text={scoreOf(model)} />}
										detail={
											modelCaveat(model) ??
											(!model.tooNoisy &&
												!hasRareOutcome(model) &&
												(model.accuracyInterval ?? model.meanErrorInterval) &&
												intervalLabel(model))
										}
									/>
									<Stat
										label="Test loss"
										value={<Estimate text={lossOf(model)} />}
										detail={informative(model).evaluationLossInterval && intervalLabel(model)}
									/>
								</>
							)}
							<CostStat model={model} />
							<Stat label="Parameters" value={formatCount(model.parameterCount)} />
						</div>
						<Quality
							metrics={model}
							label={labelIn(model)}
							guarantee={model.cost.status === "not_private" ? undefined : model}
						/>
						{seesExactValues() &&
							model.records !== undefined &&
							!model.analysis &&
							labelIn(model)?.kind !== "survival" && <Comparison job={model.job} />}
						{may("model.export") && <Files model={model} />}
						{model.evaluatedRounds !== undefined && may("job.figures") && (
							<Curves job={model.job} name={model.name} />
						)}
						<Section title="Model card">
							{cardSections(model.card).map(({ title, blocks }) => (
								<div key={title} class="model-card">
									<h3>{title}</h3>
									<div class="stack">
										{blocks.map((block, at) => (
											<CardBlock key={at} block={block} label={`${title} ${at + 1}`} />
										))}
									</div>
								</div>
							))}
						</Section>
					</>
				)}
			</Loaded>
		</Page>
	);
}

/** The ROC and calibration curves, the importances and the first page of effects start open. */
const OPEN_FIGURES = 3;

function Curves({ job, name }: { readonly job: string; readonly name: string }) {
	const { data, error } = useQuery("job.figures", { job, ownNames: true }, { once: true });
	const figures = (data?.figures ?? []).map((figure, at) => (
		<Figure key={figure.title} figure={figure} name={`${name}-figure-${at + 1}`} />
	));
	if (figures.length === 0 && error === undefined) return null;
	return (
		<Section title="Curves">
			<Failure error={error} />
			<Folded figures={figures} open={OPEN_FIGURES} />
		</Section>
	);
}

function CardBlock({ block, label }: { readonly block: Block; readonly label: string }) {
	if (block.kind === "text") return <p>{block.text}</p>;
	if (block.kind === "code") return <Code>{block.lines.join("\n")}</Code>;
	if (block.kind === "list") {
		return (
			<ul>
				{block.items.map(({ text, inner }) => (
					<li key={text}>
						{inner.length === 0 ? (
							text
						) : (
							<details open={inner.length <= MAX_UNFOLDED}>
								<summary>{text}</summary>
								<ul>
									{inner.map((one) => (
										<li key={one}>{one}</li>
									))}
								</ul>
							</details>
						)}
					</li>
				))}
			</ul>
		);
	}
	const [head = [], ...rows] = block.rows;
	if (head.length === 2 && rows.length > 0) return <Facts facts={Object.fromEntries(rows)} />;
	if (rows.length === 1)
		return <Facts facts={Object.fromEntries(head.map((name, at) => [name, rows[0]![at]]))} />;
	return (
		<Table
			label={label}
			rows={rows}
			rowKey={(row) => row.join()}
			filterable={false}
			columns={head.map((title, at) => ({ title, cell: (row: string[]) => row[at] }))}
		/>
	);
}
