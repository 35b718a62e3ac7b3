# Handwritten digits, with every site's vector shown to all participants and their coordinate median taken:
# up to one of five sites may send what it likes. No secure aggregation of updates; only the evaluation is
# still summed under masks. For federations whose charter permits jobs without differential privacy.
name: digits-clear
technique: federated_learning
data:
  set: digits-8x8
model:
  kind: softmax_regression
training:
  algorithm: fedavg
  rounds: 15
  localLearningRate: 0.2
  localBatch: 32
privacy:
  mechanism: none
aggregation:
  updateNormBound: 4
robustness:
  mode: plaintext
  rule: coordinate_median
  attackers: 1
  clientMomentum: 0.5
