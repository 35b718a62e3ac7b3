/** The Models page: the latest model of each training job, and the fits of studies. `#/models/ID` shows one. */
import { formatEpsilon } from "#src/learning/formats/modelCost.ts";
import { capText, informative, modelCaveat } from "#src/techniques/training/evaluation/metricText.ts";
import { Loaded, Page, Status, Table, Time } from "../../components/index.ts";
import { formatCount, formatNumber } from "../../format.ts";
import { href, type Route } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { ModelPage } from "./ModelPage.tsx";
import { lossOf, scoreOf, skillOf } from "./metrics.ts";

export function Models({ path: [job], query }: Route) {
	return job === undefined ? <ModelList /> : <ModelPage key={job} job={job} tab={query.get("tab") ?? ""} />;
}

function ModelList() {
	const list = useQuery("model.list", {}, { on: ["job.state", "job.round"] });
	return (
		<Page
			title="Models"
			description="The latest model of each training job that this organization participated in, and the regression and Cox fits of its studies."
		>
			<div class="card">
				<Loaded query={list}>
					{({ models }) => (
						<Table
							label="Models"
							rows={models}
							rowKey={({ id }) => id}
							empty="No models yet. A model appears after the first round of a training job."
							columns={[
								{
									title: "Model",
									value: (one) => one.name,
									cell: (one) => (
										<>
											<a href={href(["models", one.analysis ? one.id : one.job])}>{one.name}</a>
											{one.analysis && <div>{one.analysis.formula}</div>}
											{one.erasureWarning && (
												<div>
													<Status tone="warning">Affected by an erasure</Status>
												</div>
											)}
										</>
									),
								},
								{
									title: "AUC, R² or concordance",
									value: (one) => informative(one).auc ?? informative(one).r2 ?? one.concordance,
									cell: (one) => skillOf(one)?.text.concat(capText(one)),
									numeric: true,
								},
								{
									title: "Accuracy or calibration",
									value: (one) => informative(one).accuracy,
									cell: (one) =>
										[
											`${informative(one).meanError === undefined ? "" : "mean error "}${scoreOf(one)}${capText(one)}`,
											modelCaveat(one),
										]
											.filter(Boolean)
											.join(", "),
									numeric: true,
								},
								{
									title: "Loss",
									value: (one) => informative(one).evaluationLoss,
									cell: lossOf,
									numeric: true,
									secondary: true,
								},
								{
									title: "Epsilon",
									value: (one) => one.epsilon,
									cell: (one) =>
										one.epsilon === undefined ? formatEpsilon(one.cost) : formatNumber(one.epsilon),
									numeric: true,
								},
								{ title: "Rounds", value: (one) => one.round, numeric: true, secondary: true },
								{
									title: "Parameters",
									value: (one) => one.parameterCount,
									cell: (one) => formatCount(one.parameterCount),
									numeric: true,
									secondary: true,
								},
								{
									title: "Created",
									value: (one) => one.createdAt,
									cell: (one) => <Time at={one.createdAt} />,
									numeric: true,
									secondary: true,
								},
							]}
						/>
					)}
				</Loaded>
			</div>
		</Page>
	);
}
