/** A line chart that can also be shown as a table. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import type { Interval } from "../../src/statistics/presentation/digits.ts";
import { formatNumber, formatTime } from "../format.ts";
import { Empty } from "./states.tsx";
import { type Column, Table } from "./Table.tsx";
import { isDark } from "./theme.ts";

interface ChartProps {
	/** Unique on its page. */
	readonly title: string;
	/** The x values: ascending integers such as rounds or, with `isTime`, milliseconds since 1970. */
	readonly x: { readonly label: string; readonly values: readonly number[]; readonly isTime?: boolean };
	/** Each series has a unique label and one value per `x`. */
	readonly series: readonly {
		readonly label: string;
		readonly values: readonly (number | null | undefined)[];
		/** Intervals, drawn as a band around the line. */
		readonly intervals?: readonly (Interval | undefined)[];
		/** Shown in the legend and the table instead of the formatted values. */
		readonly texts?: readonly (string | undefined)[];
	}[];
	readonly format?: (value: number) => string;
	readonly fromZero?: boolean;
	/** Draws steps, for a value that holds until it changes, such as a balance. */
	readonly stepped?: boolean;
	readonly empty?: string;
}

const HEIGHT_PX = 200;
/** Lines differ in dash pattern as well as color. */
const DASHES = [[], [7, 4], [2, 3], [10, 3, 2, 3], [4, 6]];
const COLOURS = 6;
/** Each line adds two invisible series after the visible ones: the upper and lower ends of its band. */
const ENDS = [1, 0] as const;
const BAND_OPACITY = 0.18;
const WHOLE_STEPS = [1, 10, 100, 1e3, 1e4, 1e5].flatMap((power) => [power, 2 * power, 5 * power]);
const colourOf = (line: number) => `var(--series-${line % COLOURS})`;
const dashOf = (line: number) => DASHES[line % DASHES.length]!;

export function Chart(props: ChartProps) {
	const [isTable, setIsTable] = useState(false);
	const hasValues = props.series.some(({ values }) => values.some(Number.isFinite));
	const View = isTable ? TableTwin : Plot;
	const other = isTable ? "Chart" : "Table";
	return (
		<figure class="chart" aria-label={props.title}>
			<div class="heading">
				<strong>{props.title}</strong>
				{hasValues && (
					<button
						type="button"
						class="quiet"
						aria-label={`${other} of ${props.title}`}
						onClick={() => setIsTable(!isTable)}
					>
						{other}
					</button>
				)}
			</div>
			{hasValues ? <View {...props} /> : <Empty>{props.empty ?? "No data yet."}</Empty>}
		</figure>
	);
}

/** Returns the columns for `x` and each series. A row is an index into their values. */
function columnsOf({ x, series, format = formatNumber }: ChartProps): Column<number>[] {
	const column = (
		{ label, values, texts }: ChartProps["series"][number],
		show: (value: number) => string,
	) => ({
		title: label,
		value: (at: number) => values[at],
		cell: (at: number) => texts?.[at] ?? (typeof values[at] === "number" ? show(values[at]) : undefined),
	});
	return [
		column(x, x.isTime ? formatTime : formatNumber),
		...series.map((line) => ({ ...column(line, format), numeric: true })),
	];
}

function TableTwin(props: ChartProps) {
	const rows = [...props.x.values.keys()];
	return (
		<Table
			label={props.title}
			rows={rows}
			rowKey={String}
			columns={columnsOf(props)}
			filterable={false}
			pageSize={10}
		/>
	);
}

function Plot(props: ChartProps) {
	const { title, x, series } = props;
	const holder = useRef<HTMLDivElement>(null);
	const plot = useRef<uPlot | undefined>(undefined);
	const [pointedAt, setPointedAt] = useState<number | undefined>(undefined);
	const data = [
		x.values,
		...series.map(({ values }) => x.values.map((_, at) => values[at] ?? null)),
		...series.flatMap(({ intervals }) =>
			ENDS.map((end) => x.values.map((_, at) => intervals?.[at]?.[end] ?? null)),
		),
	] as uPlot.AlignedData;

	useLayoutEffect(() => {
		const element = holder.current!;
		const made = new uPlot(optionsOf(props, element, setPointedAt), data, element);
		plot.current = made;
		const resizing = new ResizeObserver(() =>
			made.setSize({ width: element.clientWidth, height: HEIGHT_PX }),
		);
		resizing.observe(element);
		return () => {
			resizing.disconnect();
			made.destroy();
		};
	}, [title, series.length, isDark.value]);
	useLayoutEffect(() => plot.current?.setData(data), [JSON.stringify(data)]);

	const shown = pointedAt ?? x.values.length - 1;
	return (
		<>
			<div ref={holder} class="plot" role="img" aria-label={`Line chart: ${title} by ${x.label}`} />
			<ul class="legend">
				{columnsOf(props).map(({ title, cell }, at) => (
					<li key={title}>
						{at > 0 && (
							<svg viewBox="0 0 22 4" aria-hidden="true" style={{ stroke: colourOf(at - 1) }}>
								<path d="M0 2h22" stroke-dasharray={dashOf(at - 1).join(" ")} />
							</svg>
						)}
						<span class="muted">{title}</span> {cell?.(shown)}
					</li>
				))}
			</ul>
		</>
	);
}

function optionsOf(
	{ x, series, format = formatNumber, fromZero, stepped }: ChartProps,
	element: HTMLElement,
	onPoint: (at: number | undefined) => void,
): uPlot.Options {
	// A canvas cannot resolve CSS custom properties.
	const resolved = (colour: string) => {
		element.style.color = colour;
		return getComputedStyle(element).color;
	};
	const axis = {
		stroke: resolved("var(--muted)"),
		font: "11px system-ui, sans-serif",
		ticks: { show: false },
	};
	return {
		width: element.clientWidth,
		height: HEIGHT_PX,
		ms: 1,
		legend: { show: false },
		cursor: { y: false, drag: { x: false } },
		hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
		scales: {
			x: { time: x.isTime ?? false },
			y: fromZero ? { range: (_plot, _least, most) => [0, 1.08 * most || 1] } : {},
		},
		axes: [
			{
				...axis,
				grid: { show: false },
				...(x.isTime ? { size: 40, space: 70 } : { size: 24, incrs: WHOLE_STEPS }),
			},
			{
				...axis,
				size: 58,
				grid: { stroke: resolved("var(--line)"), width: 1 },
				values: (_plot, ticks) => ticks.map((tick) => format(tick)),
			},
		],
		series: [
			{},
			...series.map((_, line) => ({
				stroke: resolved(colourOf(line)),
				dash: dashOf(line).map((length) => length * devicePixelRatio),
				width: 2,
				spanGaps: true,
				points: { size: 5, fill: resolved(colourOf(line)) },
				...(stepped ? { paths: uPlot.paths.stepped!({ align: 1 }) } : {}),
			})),
			...series.flatMap((_, line) =>
				ENDS.map(() => ({
					stroke: "transparent",
					spanGaps: true,
					// A band needs two points. A lone interval shows as the dots at its ends.
					points: { show: x.values.length === 1, size: 3, fill: resolved(colourOf(line)) },
				})),
			),
		],
		bands: series.map((_, line) => {
			const upper = 1 + series.length + ENDS.length * line;
			return {
				series: [upper, upper + 1],
				fill: resolved(colourOf(line)).replace(")", `, ${BAND_OPACITY})`),
			};
		}),
	};
}
