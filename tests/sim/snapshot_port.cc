#include "snapshot_port.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "machine.h"

namespace etcdpp::sim {

namespace {

using std::chrono::milliseconds;

/// The sender gives up if nobody has answered by then.
constexpr std::chrono::seconds kPatience{8};
constexpr std::uint64_t kPieces = 3;

const exchange::Export::Pace kNoPause = [](std::size_t) { return base::Result<>(); };

}  // namespace

void SnapshotPort::disconnect() {
  ++life_;
  outgoing_.clear();
  arrival_.reset();
  member_ = nullptr;
}

void SnapshotPort::later(std::function<void()> what) {
  world_.agenda.after(milliseconds(1 << random_.below(10)), [this, life = life_, what = std::move(what)] {
    if (life != life_) return;
    world_.trace.about(fmt::format("m{}", number_ + 1));
    what();
    rouse_();
  });
}

void SnapshotPort::send(raft::Message request) {
  member_->send_snapshot([this, request = std::move(request)](base::Result<server::OutgoingSnapshot> begun) {
    if (!begun) return member_->snapshot_sent(request.to, false, request.snapshot->metadata.index);
    const auto snapshot = std::make_shared<server::OutgoingSnapshot>(std::move(*begun));
    outgoing_.push_back(snapshot);
    // The member goes on while its state of that moment is read.
    later([this, snapshot, request] {
      deliver(*snapshot, request);
      std::erase(outgoing_, snapshot);
    });
  });
}

void SnapshotPort::deliver(server::OutgoingSnapshot& snapshot, raft::Message message) {
  std::string body;
  const auto append = [&body](base::BytesView bytes) {
    body += bytes;
    return base::Result<>();
  };
  const auto report = [this, life = life_, to = message.to, index = snapshot.snapshot.metadata.index, reported = std::make_shared<bool>(false)](bool taken) {
    if (life != life_ || std::exchange(*reported, true)) return;
    member_->snapshot_sent(to, taken, index);
    rouse_();
  };
  if (const auto& hooks = world_.machines[number_]->repairs().hooks; hooks && !hooks->may_send_snapshot()) return report(false);
  if (!snapshot.prepare(form_, kNoPause) || !snapshot.write(form_, append, kNoPause)) return report(false);
  message.snapshot = std::make_shared<const raft::Snapshot>(snapshot.snapshot);
  world_.trace.line(fmt::format("sends the snapshot of {}, {} bytes of {}", message.snapshot->metadata.index, body.size(), form_ == transport::DatabaseForm::kRows ? "rows" : "a bbolt file"));
  // The connection may break before the end.
  if (random_.one_in(8)) body.resize(random_.below(body.size()));
  world_.agenda.after(kPatience, [report] { report(false); });
  const auto to = world_.network.machine_of(message.to);
  if (!to) return;
  world_.network.carry(number_, *to, [this, to = *to, message = std::move(message), body = std::move(body), report]() mutable {
    world_.machines[to]->snapshots().receive(std::move(message), form_, std::move(body), [this, to, report](bool taken) {
      world_.network.carry(to, number_, [report, taken] { report(taken); });
    });
  });
}

void SnapshotPort::receive(raft::Message message, transport::DatabaseForm form, std::string body, Answer answer) {
  if (!member_) return;
  if (FirstInstallation& first = world_.first_installation; !first.machine) {
    Machine& machine = *world_.machines[number_];
    first.machine = number_;
    first.form = form;
    first.index = message.snapshot->metadata.index;
    first.calls_before = machine.disk_calls();
    if (first.power_loss_at) machine.lose_power_at_call(*first.power_loss_at, milliseconds(300));
  }
  auto file = member_->snapshot_installer().begin(member_->state().cluster_id, message.snapshot->metadata, form);
  if (!file) {
    world_.trace.line("refuses a snapshot: " + file.error().message());
    return answer(false);
  }
  arrival_ = std::make_unique<Arrival>(std::move(message), std::move(body), std::move(*file), std::move(answer));
  take_piece(0);
}

void SnapshotPort::take_piece(std::size_t at) {
  later([this, at] {
    Arrival& arrival = *arrival_;
    const std::string_view piece = std::string_view(arrival.body).substr(at, arrival.body.size() / kPieces + 1);
    if (!arrival.file->write(piece)) {
      arrival.answer(false);
      return arrival_.reset();
    }
    if (at + piece.size() < arrival.body.size()) return take_piece(at + piece.size());
    later([this] { install(); });
  });
}

void SnapshotPort::install() {
  const auto arrival = std::exchange(arrival_, nullptr);
  member_->snapshot_installer().end(std::move(arrival->file), std::move(arrival->message), [this, answer = arrival->answer](const base::Result<>& taken) {
    world_.trace.line("snapshot: " + (taken ? "taken" : taken.error().message()));
    taken_ += taken ? 1 : 0;
    answer(taken.has_value());
  });
}

}  // namespace etcdpp::sim
