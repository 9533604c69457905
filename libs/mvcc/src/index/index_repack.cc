// The pass that moves nodes, keys and revision lists out of closed slabs (index_memory.h). A move is an ordinary
// copy-on-write change, so readers of published roots do not notice it.
#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include <etcdpp/mvcc/tree_index.h>

#include "index_memory.h"
#include "index_node.h"
#include "key_index.h"

namespace etcdpp::mvcc {

/// One slice of the pass, which visits whole leaves in the order of their keys.
class TreeIndex::Repack {
 public:
  Repack(TreeIndex& index, std::size_t budget) : index_(index), budget_(std::max<std::size_t>(budget, 1)) {}

  /// Visits the leaves from the one with the key `from` on, and returns the node that replaces `node`.
  IndexNode* visit(IndexNode* node, base::BytesView from) {
    node = moved(node, node_bytes(*node));
    if (node->leaf()) return visit_leaf(node);
    for (unsigned i = node->child_of(from); i < node->count && !next_key_; ++i) {
      if (budget_ == 0) {
        next_key_.emplace(node->keys[i]->key());
        break;
      }
      IndexNode* child = visit(node->inner().children[i], from);
      if (child == node->inner().children[i] && child->keys[0] == node->keys[i]) continue;
      node = index_.writable(node);
      node->inner().children[i] = child;
      node->keys[i] = child->keys[0];
    }
    return node;
  }

  /// Where the next slice begins. Nothing after the last leaf.
  const std::optional<base::Bytes>& next_key() const { return next_key_; }

 private:
  IndexNode* visit_leaf(IndexNode* leaf) {
    budget_ -= std::min<std::size_t>(budget_, leaf->count);
    for (unsigned i = 0; i < leaf->count; ++i) __builtin_prefetch(leaf->keys[i]);
    for (unsigned i = 0; i < leaf->count; ++i) {
      KeyIndex* entry = visit_entry(leaf->keys[i]);
      if (entry == leaf->keys[i]) continue;
      leaf = index_.writable(leaf);
      leaf->keys[i] = entry;
    }
    return leaf;
  }

  KeyIndex* visit_entry(KeyIndex* entry) {
    entry = moved(entry, KeyIndex::bytes(entry->key_size));
    if (entry->count == 1) return entry;
    RevisionList* list = moved(entry->many.list, RevisionList::bytes(entry->many.list->capacity));
    if (list == entry->many.list) return entry;
    entry = index_.writable(entry);
    entry->many.list = list;
    return entry;
  }

  template <typename Piece>
  Piece* moved(Piece* piece, std::size_t bytes) {
    if (!IndexMemory::must_move(piece, bytes)) return piece;
    auto* copy = static_cast<Piece*>(std::memcpy(index_.memory_->allocate(bytes), piece, bytes));
    index_.retire(piece, bytes, std::exchange(copy->made_in, index_.batch_));
    return copy;
  }

  TreeIndex& index_;
  std::size_t budget_;
  std::optional<base::Bytes> next_key_;
};

bool TreeIndex::repack(std::size_t budget) {
  if (!postponed_.empty()) {
    reclaim({});
    return true;
  }
  if (memory_->unmap_empty_slab()) return true;
  if (!repack_from_ && !memory_->close_sparse_slabs()) return memory_->unmap_empty_slab();
  Repack slice(*this, budget);
  root_ = slice.visit(root_, repack_from_.value_or(""));
  repack_from_ = slice.next_key();
  return true;
}

}  // namespace etcdpp::mvcc
