# The German Breast Cancer Study Group's trial. `recurred` means a recurrence or death.
name: gbsg2
label: { kind: class, column: recurred, classes: ["no", "yes"] }
features:
  scale: symmetric
  columns:
    arm: { kind: category, values: [control, tamoxifen] }
    age: { kind: number, unit: years, bounds: [0, 110] }
    menopause: { kind: category, values: [pre, post] }
    grade: { kind: category, values: [I, II, III] }
    days: { kind: number, unit: days, bounds: [0, 3650] }
