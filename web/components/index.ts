/**
 * The components that pages are built from. Utility classes (`stack`, `row`, `columns`, `muted`) are in
 * `styles/base.css`.
 */
export { Chart } from "./Chart.tsx";
export { Confirm } from "./Confirm.tsx";
export { Download, fetchFile } from "./Download.tsx";
export { Field } from "./Field.tsx";
export { FilePicker } from "./FilePicker.tsx";
export { Fold } from "./Fold.tsx";
export { Facts, Meter, Stat, Status, Time, type Tone } from "./figures.tsx";
export { Code, Page, Section, Tabs } from "./layout.tsx";
export { Empty, Failure, Loaded, Notice, Sentence, Warnings } from "./states.tsx";
export { type Column, Table } from "./Table.tsx";
